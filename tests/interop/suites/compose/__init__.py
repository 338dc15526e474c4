"""A stand-in for Docker Compose and its engine, for migrations of Compose projects."""
