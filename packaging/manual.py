"""MkDocs hooks for the manual (mkdocs.yml). The pages are written for a forge's Markdown and link to files anywhere in
the repository; these hooks make a self-contained site of them. Each warning fails the strict build."""
import html
import json
import logging
import pathlib
import posixpath
import re
import urllib.parse
from typing import Any

from mkdocs.structure.files import File

LINK = re.compile(r"(?<=\]\()(?![a-z]+:)[^)#\s]+")
CODE = re.compile(r"(^ *```.*?^ *```$|`[^`\n]*`)", re.M | re.S)
ITEM = re.compile(r"(?:[-*]|\d+\.) +")
REFERENCE = re.compile(r'<(\w+)[^>]*? (?:href|src)="([^"]*)"')
log = logging.getLogger("mkdocs.plugins.manual")


def repository(config: Any) -> pathlib.Path:
    return pathlib.Path(config["docs_dir"]).parent


def on_files(files: Any, config: Any) -> None:
    """An entry of the navigation may also be a generated page, a path in the repository, or a folder of pages."""
    def expand(entry: Any) -> Any:
        if isinstance(entry, dict):
            return {title: expand(below) for title, below in entry.items()}
        if isinstance(entry, list):
            return [expand(below) for below in entry]
        if entry.endswith("/"):
            return [entry + page.name for page in sorted(pathlib.Path(config["docs_dir"], entry).glob("*.md"))]
        for folder in (pathlib.Path(config["extra"]["generated"]).absolute(), repository(config)):
            if entry not in files and (folder / entry).is_file():
                files.append(File(entry, str(folder), config["site_dir"], False))
        return entry

    config["nav"] = expand(config["nav"])
    config["theme"].static_templates.clear()  # the sitemap and the page for 404 need a server
    for unused in [file for file in files if re.search(r"\.(map|dot)$|/lunr/", file.src_uri)]:
        files.remove(unused)


def on_nav(nav: Any, config: Any, files: Any) -> None:
    listed = {page.file.src_uri for page in nav.pages}
    for name in sorted({file.src_uri for file in files.documentation_pages()} - listed):
        log.warning("%s is not in the navigation; add it to mkdocs.yml", name)


def four_space_lists(text: str) -> str:
    """Python-Markdown nests by four spaces, where CommonMark nests by the width of the item's marker."""
    lines: list[str] = []
    open_items: list[int] = []  # the column of each one's content
    fenced = False
    for line in text.splitlines():
        content = line.lstrip(" ")
        column = len(line) - len(content)
        while content and not fenced and open_items and column < open_items[-1]:
            open_items.pop()
        item = None if fenced else ITEM.match(content)
        if item and not open_items and lines and re.match(r"(?![-*] |\d+\. )\S", lines[-1]):
            lines.append("")  # nor may a list interrupt a paragraph
        if content.startswith("|") and not fenced:
            content = CODE.sub(lambda code: code[0].replace("\\|", "|"), content)
        lines.append(" " * (4 * len(open_items) + column - max(open_items, default=0)) + content if content else "")
        if item:
            open_items.append(column + item.end())
        fenced ^= content.startswith("```")
    return "\n".join(lines)


def on_page_markdown(markdown: str, page: Any, config: Any, files: Any) -> str:
    """A linked file that is no page comes along as text, which a browser shows instead of saving it."""
    here = posixpath.dirname(page.file.src_uri)
    top = "" if (repository(config) / page.file.src_uri).is_file() else "docs"

    def in_site(link: re.Match[str]) -> str:
        path = posixpath.normpath(posixpath.join(top, here, link[0]))
        target = "index.md" if path == "README.md" else path.removeprefix("docs/")
        source = repository(config) / path
        if source.is_file() and source.suffix not in (".md", ".svg", ".png"):
            target = f"source/{path}.txt"
            if target not in files:
                files.append(File(target, "", config["site_dir"], False))
                files.get_file_from_path(target).abs_src_path = str(source)
        return posixpath.relpath(target, here or ".")

    pieces = CODE.split(four_space_lists(markdown))
    return "".join(piece if index % 2 else LINK.sub(in_site, piece) for index, piece in enumerate(pieces))


def on_post_build(config: Any) -> None:
    site = pathlib.Path(config["site_dir"]).resolve()
    # A page opened from a file may neither fetch the search index nor start a worker from a file; it may run a script.
    index = site / "search/search_index.json"
    worker = json.dumps(next(site.glob("assets/javascripts/workers/search*.js")).read_text(encoding="utf-8"))
    (site / "search/index.js").write_text(f"var __search = {{index: Promise.resolve({index.read_text('utf-8')}),\n"
                                          f"worker: URL.createObjectURL(new Blob([{worker}]))}};\n", encoding="utf-8")
    index.unlink()
    pages = {path: path.read_text(encoding="utf-8") for path in site.rglob("*.html")}
    for path, text in pages.items():
        for tag, target in sorted(set(REFERENCE.findall(text))):
            url = urllib.parse.urlsplit(html.unescape(target))
            anchor = urllib.parse.unquote(url.fragment)
            if url.scheme or url.netloc:
                if tag != "a":
                    log.warning("%s loads %s from another host", path.relative_to(site), target)
                continue
            linked = (path.parent / urllib.parse.unquote(url.path or path.name)).resolve()
            if not linked.is_file() or anchor and f' id="{anchor}"' not in pages.get(linked, ""):
                log.warning("%s: %s leads nowhere", path.relative_to(site), target)
