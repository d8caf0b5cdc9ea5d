"""The file blog/models.py of the Django project. RELEASE=2 selects the code after the migration."""
import os

from django.conf import settings
from django.db import models


class Tag(models.Model):
    """Found or created by its name."""
    name = models.CharField(max_length=50, unique=True)


class Post(models.Model):
    """Django rebuilds its table for the new column."""
    author = models.ForeignKey(settings.AUTH_USER_MODEL, models.CASCADE)
    title = models.CharField(max_length=50)
    text = models.TextField()
    views = models.IntegerField(default=0)
    tags = models.ManyToManyField(Tag)
    changed = models.DateTimeField(auto_now=True)
    if os.environ.get("RELEASE") == "2":
        language = models.CharField(max_length=5, db_default="en", db_index=True)


class Comment(models.Model):
    """Goes with its post."""
    post = models.ForeignKey(Post, models.CASCADE)
    author = models.ForeignKey(settings.AUTH_USER_MODEL, models.CASCADE)
    text = models.TextField()


class Hits(models.Model):
    """The views in one period of time."""
    period = models.IntegerField(unique=True)
    count = models.IntegerField(default=0)
