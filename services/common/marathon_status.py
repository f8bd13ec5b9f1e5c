"""Read the status of an answer of Marathon."""


def meant(status: int, body: bytes) -> int:
    """Return 404 for an unknown path, such as one that only our scheduler has. Marathon 1.11 answers it with 500."""
    return 404 if status == 500 and b'"URI not found' in body else status
