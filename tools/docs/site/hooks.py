"""MkDocs hooks that let the pages in docs work both on GitHub and as a site."""

import os
import posixpath
from pathlib import Path
from urllib.parse import urlsplit
from xml.etree.ElementTree import Element

from markdown import Markdown
from markdown.extensions import Extension
from markdown.treeprocessors import Treeprocessor
from mkdocs.config.defaults import MkDocsConfig
from mkdocs.structure.files import File, Files
from mkdocs.structure.pages import Page
from mkdocs.utils import get_relative_url

REPOSITORY = os.environ.get("REPOSITORY_URL", "")
HERE = Path(__file__).resolve().parent
ROOT = HERE.parents[2]
MERMAID = "assets/mermaid.min.js"


class SourceLinks(Treeprocessor):
    """Points links that leave docs at the publishing repository, if there is one."""

    page = ""

    def run(self, root: Element) -> None:
        for link in root.iter("a"):
            url = urlsplit(link.get("href", ""))
            if url.scheme or url.netloc or not url.path:
                continue
            path = posixpath.normpath(
                posixpath.join("docs", posixpath.dirname(self.page), url.path)
            )
            if not (ROOT / path).exists():
                continue  # MkDocs reports it
            if path.startswith("docs/") and (ROOT / path).is_file():
                continue
            if not REPOSITORY:
                link.tag, link.attrib = "span", {"title": path}
                continue
            kind = "tree" if (ROOT / path).is_dir() else "blob"
            link.set(
                "href", url._replace(path=f"{REPOSITORY}/{kind}/main/{path}").geturl()
            )


LINKS = SourceLinks()


class SourceLinksExtension(Extension):
    def extendMarkdown(self, md: Markdown) -> None:
        # After inline links are parsed (20), and before MkDocs validates them (0).
        md.treeprocessors.register(LINKS, "source_links", 1)


def on_config(config: MkDocsConfig) -> None:
    config.markdown_extensions.append(SourceLinksExtension())  # type: ignore[arg-type]
    if REPOSITORY:
        # Not repo_url, with which each page would call GitHub's API.
        source = {"icon": "material/git", "link": REPOSITORY, "name": "Source code"}
        config.extra["social"] = [source]


def on_files(files: Files, config: MkDocsConfig) -> None:
    for name, source in {
        "assets/book.css": HERE / "book.css",
        MERMAID: ROOT / ".cache/docs/mermaid.min.js",
    }.items():
        files.append(File.generated(config, name, abs_src_path=str(source)))


def on_page_markdown(markdown: str, page: Page, **_: object) -> None:
    LINKS.page = page.file.src_uri
    if page.file.src_uri == "SUMMARY.md" or "<!-- moved -->" in markdown:
        # These repeat the titles of other pages, so they would match the same searches.
        page.meta["search"] = {"exclude": True}


def on_post_page(output: str, page: Page, **_: object) -> str:
    """Loads Mermaid where it is needed. Otherwise the theme would use a CDN."""
    if 'class="mermaid"' not in output:
        return output
    script = f'<script src="{get_relative_url(MERMAID, page.url)}"></script>'
    return output.replace("</head>", script + "</head>", 1)
