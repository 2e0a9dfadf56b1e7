"""Checks the links and pictures of a folder of HTML pages. Links to other hosts are not followed."""

from __future__ import annotations

from html.parser import HTMLParser
from pathlib import Path
from urllib.parse import unquote, urlsplit


class _Page(HTMLParser):
    def __init__(self, path: Path) -> None:
        super().__init__()
        self.anchors = {""}
        self.links: set[str] = set()
        self.feed(path.read_text(encoding="utf-8"))

    def handle_starttag(self, tag: str, attrs: list[tuple[str, str | None]]) -> None:
        self.anchors.update(value for name, value in attrs if value and name == "id")
        self.links.update(value for name, value in attrs if value and name in ("href", "src"))


def broken_links(site: Path) -> list[str]:
    """A line 'PAGE: LINK' for each link to a file or an anchor that the site lacks."""
    site = site.resolve()
    pages = {path: _Page(path) for path in site.rglob("*.html")}
    broken = []
    for path, page in pages.items():
        for link in page.links:
            address = urlsplit(link)
            if address.scheme or address.netloc:
                continue
            target = (path.parent / unquote(address.path or path.name)).resolve()
            if target in pages:
                exists = unquote(address.fragment) in pages[target].anchors
            else:
                exists = target.is_file() and target.is_relative_to(site)
            if not exists:
                broken.append(f"{path.relative_to(site)}: {link}")
    return sorted(broken)
