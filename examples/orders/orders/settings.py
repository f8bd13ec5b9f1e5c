"""Take all settings from the environment."""

import os
from urllib.parse import urlsplit

_database = urlsplit(os.environ["DATABASE_URL"])
DATABASES = {
    "default": {
        "ENGINE": "django.db.backends.postgresql",
        "HOST": _database.hostname,
        "PORT": _database.port,
        "NAME": _database.path.lstrip("/"),
        "USER": _database.username,
        "PASSWORD": _database.password,
    }
}
KEEP_DAYS = int(os.environ.get("KEEP_DAYS", "30"))
SECRET_KEY = os.environ.get("SECRET_KEY", "")  # Django demands it only when it signs something, such as a session
ALLOWED_HOSTS = ["*"]  # the edge passes on only the host names of this application
INSTALLED_APPS = ["orders"]
ROOT_URLCONF = "orders.urls"
DEFAULT_AUTO_FIELD = "django.db.models.BigAutoField"
USE_TZ = True
LOGGING = {  # without DEBUG, Django prints no errors by itself
    "version": 1,
    "handlers": {"stderr": {"class": "logging.StreamHandler"}},
    "root": {"handlers": ["stderr"], "level": "WARNING"},
}
