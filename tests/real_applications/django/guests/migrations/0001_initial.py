from django.db import migrations, models


class Migration(migrations.Migration):
    initial = True
    operations = (migrations.CreateModel("Guest", [("name", models.SlugField(primary_key=True, serialize=False))]),)
