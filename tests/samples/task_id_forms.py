"""List the forms of Marathon's task ids. Each takes the application with `_` for `/`, and a UUID."""

UUID = "7f3a0b17-ae81-11e5-9316-22221059e378"
FORMS = (
    "{}.{}",
    "{}_{}",
    "{}.{}.2",
    "{}.instance-{}._app.1",
    "{}.instance-{}._app.12",
    "{}.marathon-{}._app.3",
    "{}.instance-{}._app",
    "{}.instance-{}.nginx",
    "{}.instance-{}.nginx.4",
)
