"""The steps of `utopia init` for a single application. utopia/README.md has their order."""
