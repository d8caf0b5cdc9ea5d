"""What the check needs of a blog."""
import re
from abc import ABC, abstractmethod
from typing import Any

from ..manual.session import ROOT
from .browser import Browser
from .servers import Site


def block_of_guide(page: str, language: str) -> str:
    """The first code block of this language in a guide."""
    text = (ROOT / "docs/guides" / page).read_text(encoding="utf-8")
    return str(re.findall(f"(?ms)^```{language}\n(.*?)^```", text)[0])


class Blog(ABC):
    """One application on one site. Requests come from many threads, and raise the errors of `Browser`."""

    USERS: str  # a query for name and id
    POSTS: str  # title, id, text and views
    COMMENTS: str  # text, id and the post's id
    NEVER_FAILS = False  # on a plain file, so that only a failover excuses a failed request

    def __init__(self, site: Site) -> None:
        self.site = site

    @classmethod
    @abstractmethod
    def install(cls) -> None:
        """Runs while there is a network."""

    @abstractmethod
    def deploy(self) -> None:
        """Follows the guide, up to the balancer."""

    @abstractmethod
    def migrate(self) -> None:
        """Changes the schema."""

    @abstractmethod
    def sign_up(self, browser: Browser, name: str) -> Any:
        """The id of a new user, who is logged in."""

    @abstractmethod
    def newest(self, browser: Browser) -> list[tuple[Any, str]]:
        """The ids and titles on the front page."""

    @abstractmethod
    def write(self, browser: Browser, title: str) -> Any:
        """The id of a new post, whose text is its title."""

    @abstractmethod
    def edit(self, browser: Browser, post: Any, text: str) -> None:
        """Replaces the text."""

    @abstractmethod
    def view(self, browser: Browser, post: Any) -> str:
        """Counts a view, and returns the title."""

    @abstractmethod
    def comment(self, browser: Browser, post: Any, text: str) -> Any:
        """The id of a new comment."""

    @abstractmethod
    def erase(self, browser: Browser, post: Any) -> None:
        """Deletes a post with its comments."""

    @abstractmethod
    def problems(self, views: range) -> list[str]:
        """What else is wrong at the end. `views` has the possible numbers of all views."""
