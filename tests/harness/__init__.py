"""What tests need to run: ports, waiting, installed programs and golden files."""
