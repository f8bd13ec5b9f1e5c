"""The program `database` inside the image. It has only the standard library, so its imports are relative."""
