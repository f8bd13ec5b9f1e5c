"""Generate the reference pages, both JSON Schemas and the OpenAPI document: `make reference`.

Names, types and defaults come from the code. texts/ has the descriptions for which the code has no place.
"""
