"""The file blog/urls.py of the Django project: one route for each function, with its arguments as JSON."""
import json
import os
import time
from typing import Any, Callable

from django.apps import apps
from django.contrib import auth
from django.core.cache import cache
from django.db import transaction
from django.db.models import F
from django.http import JsonResponse
from django.shortcuts import get_object_or_404
from django.urls import path

Comment, Hits, Post, Tag = (apps.get_model("blog", name) for name in ("Comment", "Hits", "Post", "Tag"))
urlpatterns = [path("health", lambda _: JsonResponse({}))]


def route(handler: Callable[..., object]) -> None:
    """A request is one transaction."""
    def serve(request: Any) -> Any:
        if handler.__name__ not in ("sign_up", "page") and not request.user.is_authenticated:
            return JsonResponse({}, status=401)
        with transaction.atomic():
            return JsonResponse(handler(request, **json.loads(request.body)), safe=False)
    urlpatterns.append(path(handler.__name__, serve))


@route
def sign_up(request: Any, name: str) -> Any:
    """Ends the former session."""
    auth.logout(request)
    auth.login(request, auth.get_user_model().objects.create_user(name))
    return request.user.id


@route
def newest(_: Any) -> Any:
    """Cached for two seconds."""
    return cache.get_or_set("front", lambda: list(Post.objects.order_by("-changed").values_list("id", "title")[:9]), 2)


@route
def write(request: Any, title: str) -> Any:
    """All servers create the same tag every three seconds."""
    post = Post.objects.create(author=request.user, title=title, text=title)
    post.tags.add(Tag.objects.get_or_create(name=f"trend {int(time.time() // 3)}")[0])
    cache.delete("front")
    return post.id


@route
def edit(_: Any, key: int, text: str) -> None:
    """Writes all columns, as `save` does."""
    post = get_object_or_404(Post, id=key)
    post.text = text
    post.save()


@route
def view(_: Any, key: int) -> Any:
    """Counts in two tables."""
    post = get_object_or_404(Post, id=key)
    Post.objects.filter(id=key).update(views=F("views") + 1)
    hits = Hits.objects.get_or_create(period=int(time.time() // 2))[0]
    Hits.objects.filter(id=hits.id).update(count=F("count") + 1)
    cache.get_or_set(f"post {key}", lambda: post.text.ljust(4_000), 5)
    return post.title


@route
def comment(request: Any, key: int, text: str) -> Any:
    """Also changes the session."""
    request.session["last comment"] = text
    return Comment.objects.create(post=get_object_or_404(Post, id=key), author=request.user, text=text).id


@route
def erase(_: Any, key: int) -> None:
    """Django deletes the comments itself."""
    get_object_or_404(Post, id=key).delete()


@route
def page(_: Any, number: int) -> int:
    """Fills the cache."""
    return len(cache.get_or_set(f"page {number}", lambda: os.urandom(8_000), 5))
