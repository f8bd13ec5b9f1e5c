"""Keep what ended containers wrote outside `data`, for `utopia data rescue`."""
