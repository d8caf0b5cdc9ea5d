"""Visitors of a blog, and the ledger of what they were told."""
import random
import threading
import time
from collections import Counter
from dataclasses import dataclass, field
from typing import Any

from .application import Blog
from .browser import Browser, Refused, Unknown
from .servers import Server

PAUSE = 0.8  # seconds, on average
ACTIONS = {"view": 30, "front": 10, "comment": 15, "write": 10, "edit": 12, "erase": 2, "sign_up": 1}


@dataclass
class Post:
    """`text` is the last acknowledged one. A request without an answer can take effect at any time."""
    key: Any
    text: str
    unknown_texts: set[str] = field(default_factory=set)
    erased: bool = False
    perhaps_erased: bool = False


@dataclass
class Ledger:
    """What one visitor was told. Users, posts and comments have unique texts, by which they are listed."""
    users: dict[str, Any] = field(default_factory=dict)
    posts: dict[str, Post] = field(default_factory=dict)
    comments: dict[str, tuple[Any, str]] = field(default_factory=dict)  # the id, and the title of the post
    views: Counter[str] = field(default_factory=Counter)
    unknown_views: Counter[str] = field(default_factory=Counter)
    problems: list[str] = field(default_factory=list)


@dataclass
class Failure:
    """A request that has failed between two times of the monotonic clock, for the post with this title or none."""
    begun: float
    ended: float
    title: str
    text: str


class Visitor:
    """Changes only its own posts, and views and comments on all. Confined to one thread until that ends."""

    def __init__(self, number: int, blog: Blog) -> None:
        self.number, self.blog, self.random = number, blog, random.Random(number)
        self.browser = Browser()
        self.ledger = Ledger()
        self.outcomes: Counter[str] = Counter()
        self.failures: list[Failure] = []

    def browse(self, stop: threading.Event) -> None:
        """Every second request follows at once, as after a redirect."""
        logged_in = False
        front: list[tuple[Any, str]] = []
        while not stop.wait(self.random.choice([0, self.random.expovariate(0.5 / PAUSE)])):
            action, = self.random.choices(list(ACTIONS), list(ACTIONS.values()))
            token = f"v{self.number}x{self.outcomes.total()}"
            begun, title = time.monotonic(), ""
            try:
                if action == "sign_up" or not logged_in:
                    logged_in = False
                    self.ledger.users[token] = self.blog.sign_up(self.browser, token)
                    logged_in = True
                elif action in ("write", "edit", "erase"):
                    self._change(action, token)
                elif action == "front" or not front:
                    front = self.blog.newest(self.browser)
                else:
                    key, title = self.random.choice(front)
                    self._visit(action, token, key, title)
                self.outcomes["acknowledged"] += 1
                self.outcomes[f"by {self.browser.server}"] += 1
            except (Refused, Unknown) as e:
                self.outcomes[f"refused with {e.status}" if isinstance(e, Refused) else "unknown"] += 1
                logged_in &= not isinstance(e, Refused) or e.status != 401
                self.failures.append(Failure(begun, time.monotonic(), title, f"{action}: {e}"))

    def _change(self, action: str, token: str) -> None:
        own = [post for post in self.ledger.posts.values() if not post.perhaps_erased][-3:]
        if action == "write" or not own:
            self.ledger.posts[token] = Post(self.blog.write(self.browser, token), token)
            return
        post = self.random.choice(own)
        try:
            if action == "edit":
                self.blog.edit(self.browser, post.key, token)
                post.text = token
            else:
                self.blog.erase(self.browser, post.key)
                post.erased = post.perhaps_erased = True
        except Unknown:
            post.unknown_texts.add(token)
            post.perhaps_erased |= action == "erase"
            raise

    def _visit(self, action: str, token: str, key: Any, title: str) -> None:
        if action == "comment":
            self.ledger.comments[token] = (self.blog.comment(self.browser, key, token), title)
            return
        try:
            if (shown := self.blog.view(self.browser, key)) != title:
                self.ledger.problems.append(f"the id {key} named post {title}, and then {shown}")
        except Unknown:
            self.ledger.unknown_views[title] += 1
            raise
        self.ledger.views[title] += 1


def unexcused(visitors: list[Visitor], faults: list[tuple[float, float]]) -> list[str]:
    """The failures that have met neither a fault, which lasts between two times, nor a deleted post."""
    erased = {title for visitor in visitors for title, post in visitor.ledger.posts.items() if post.perhaps_erased}
    return [failure.text for visitor in visitors for failure in visitor.failures if failure.title not in erased
            and not any(failure.begun < end and start < failure.ended for start, end in faults)]


def differences(ledgers: list[Ledger], blog: Blog, server: Server) -> list[str]:
    """Between the ledgers and a server's file."""
    users = dict(server.read(blog.USERS))
    posts = {title: rest for title, *rest in server.read(blog.POSTS)}
    comments = {text: tuple(rest) for text, *rest in server.read(blog.COMMENTS)}
    views = sum((ledger.views for ledger in ledgers), Counter[str]())
    unknown = sum((ledger.unknown_views for ledger in ledgers), Counter[str]())
    found = [f"post {title} has {count} views, and {views[title]} were acknowledged"
             for title, (_, _, count) in posts.items() if not 0 <= count - views[title] <= unknown[title]]
    for ledger in ledgers:
        found += ledger.problems
        found += [f"user {name} was told id {key}, and has {users.get(name)}"
                  for name, key in ledger.users.items() if users.get(name) != key]
        found += [f"post {title} should be {post}, and is {posts.get(title)}"
                  for title, post in ledger.posts.items() if not _matches(post, posts.get(title))]
        found += [f"comment {text} was told id {key} under post {title}, and is {comments.get(text)}"
                  for text, (key, title) in ledger.comments.items()
                  if title in posts and comments.get(text) != (key, posts[title][0])]
    return found + blog.problems(range(views.total(), views.total() + unknown.total() + 1))


def _matches(post: Post, stored: list[Any] | None) -> bool:
    if stored is None:
        return post.perhaps_erased
    return not post.erased and stored[0] == post.key and stored[1] in {post.text, *post.unknown_texts}
