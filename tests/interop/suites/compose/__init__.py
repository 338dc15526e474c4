"""Compose projects for migrations: their files, the start rules of their images, and an image that runs on Podman."""
