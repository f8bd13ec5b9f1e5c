"""Deploy a small application and call it, as its developers would.

`sample` defines the application and its URL. `marathon` and `edge` are the clients. `steps` runs the test.
"""
