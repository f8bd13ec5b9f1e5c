"""The released functions of the console still import from their old modules."""


def test_functions_that_moved_alone():
    from services.console.api.errors import defect

    from services.console import defects
    from services.console.records import addresses
    from services.console.releases.requests import address

    assert (defect, address) == (defects.defect, addresses.address)
