"""Draft a Dockerfile for a folder of source code, with one module for each language. Nothing here writes or runs."""
