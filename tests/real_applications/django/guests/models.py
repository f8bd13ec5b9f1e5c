from django.db import models


class Guest(models.Model):
    name = models.SlugField(primary_key=True)
