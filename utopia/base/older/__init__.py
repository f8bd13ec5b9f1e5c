"""Keep the module paths, parameters and abbreviations of older releases, for all our programs."""
