"""The advice that Tandem gives, read from its sources and from the troubleshooting page, and what that advice names."""
import collections
import functools
import re
import textwrap

from tests.lib.paths import ROOT

FOLDERS = ("base", "chain", "cli", "common", "home", "l1", "node", "p2p", "prover", "services", "settlement/client",
           "sim", "storage", "testnet")
TROUBLESHOOTING = ROOT / "docs/operate/troubleshooting.md"
SECTIONS = "node|p2p|mempool|sequencer|rpc|ops|storage|prover|l1|da|tee|upgrade|signer|log|fault"

# A comment, a character, or adjacent literals with the macros between them.
TOKEN = re.compile(r'''/\*.*?\*/|//[^\n]*|^#include[^\n]*|'(?:\\.|[^'\\])*'|'''
                   r'''((?:"(?:\\.|[^"\\])*"\s*(?:PRI\w+\s*|[A-Z][A-Z_]+\s*(?="))?)+)''', re.S | re.M)
CONVERSION = re.compile(r"%[-+0-9.*]*(?:ll|l|z)?[sdufxgc]")
VALUE = "…"  # stands for what a message fills in
# It ends where its sentence does.
COMMAND = re.compile(r"(?<![\w/.-])(?<!-u )tandem ([a-z][^`\n,;:()]*?)(?=[`\n,;:()]|\.\s|\.?$)")
FLAG = re.compile(r"(?<![\w-])--[a-z][a-z0-9_.-]*[a-z0-9]")
OPTION = re.compile(rf'(?:(?<![\w/.])({SECTIONS})\.|\[({SECTIONS})\] (?!(?:has|names|from|or|of)\b))'
                    r'(?!md\b)([a-z][a-z_0-9]*)\b(?![.*]\w|\*)'
                    r'(?: ?= ?("[^"\n]*"|true|false|\d+))?')
PAGE = re.compile(r'(docs/[\w/-]+\.md)(?:, "([^"]+)")?')

Message = collections.namedtuple("Message", "file text is_log_hint")


@functools.cache
def messages() -> list[Message]:
    """Every string of the programs that has several words."""
    found = []
    for path in sorted(path for folder in FOLDERS for path in (ROOT / folder).rglob("*.[ch]")):
        source = path.read_text()
        for match in TOKEN.finditer(source):
            pieces = re.findall(r'"((?:\\.|[^"\\])*)"|(\w+)', match[1] or "")
            text = "".join("d" if macro.startswith("PRI") else VALUE if macro else piece for piece, macro in pieces)
            text = CONVERSION.sub(VALUE, text).replace("\\n", "\n").replace('\\"', '"')
            if " " in text:
                is_log_hint = source[:match.start()].rstrip().endswith(".hint =")
                found.append(Message(str(path.relative_to(ROOT)), text, is_log_hint))
    return found


def advice_of(message) -> str:
    """The part that says what to do: after the first line or clause, or a command anywhere."""
    text = re.sub(r"^tandem [a-z0-9 ]+: ", "", message.text)
    if re.match(r"usage|\n| {2}|#", text) or "\n\n" in text or "\n  " in text:  # help, or a file's content
        return ""
    parts = re.split(r"\n|; |: (?=set|name|see|add|check|stop|ulimit)", text, maxsplit=1)
    return text if message.is_log_hint or COMMAND.search(text, 1) else "".join(parts[1:])


def hints() -> list[Message]:
    """The messages whose advice names a command, a flag or an option. `--help` is not worth following."""
    def names_something(advice):
        advice = re.sub(r"`tandem [^`]*help`", "", advice)
        return any(pattern.search(advice) for pattern in (COMMAND, FLAG, OPTION))
    return list(dict.fromkeys(message for message in messages()
                              if message.file != "common/config/options.c" and names_something(advice_of(message))))


# ---- the manual


def section(heading, page=TROUBLESHOOTING) -> str:
    return page.read_text().split(f"\n## {heading}\n")[1].split("\n## ")[0]


def blocks(heading, page=TROUBLESHOOTING) -> list[list[str]]:
    """The lines of each code block under that heading."""
    found = re.findall(r"^ *```\w*\n(.*?)^ *```", section(heading, page), re.S | re.M)
    return [textwrap.dedent(block).splitlines() for block in found]


def remedies() -> dict[str, str]:
    """The troubleshooting page's, by name. Under a heading with a table, that is a row's symptom or the first five
    words of a later paragraph; otherwise it is the heading."""
    found = {}
    for heading in re.findall(r"^## (.*)", TROUBLESHOOTING.read_text(), re.M):
        text = section(heading)
        if "| --- |" not in text:
            found[heading] = text
            continue
        table, *paragraphs = text.split("| --- |\n")[1].strip().split("\n\n")
        found |= dict(re.findall(r"^\| (.*?) \| (.*) \|$", table, re.M))
        found |= {" ".join(paragraph.split()[:5]): paragraph for paragraph in paragraphs}
    return found
