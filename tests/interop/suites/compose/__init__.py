"""Compose projects for migrations: their files, the start rules of their images, and images that run on Docker and Podman."""
