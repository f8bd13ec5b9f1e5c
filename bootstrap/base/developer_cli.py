"""Run the `utopia` of this release, whether or not the developers' wheel is installed."""

import sys

from utopia.cli import main

if __name__ == "__main__":
    sys.exit(main())
