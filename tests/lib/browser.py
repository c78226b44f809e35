"""Headless Chromium, driven through the DevTools protocol on a pair of pipes."""
import base64
import contextlib
import json
import os
import pathlib
import select
import subprocess
import tempfile

from tools.lib.waiting import DEADLINE_S, until

FLAGS = ["--headless", "--disable-gpu", "--disable-quic", "--no-first-run", "--disable-background-networking",
         "--disable-component-update", "--disable-sync", "--no-proxy-server", "--hide-scrollbars",
         "--remote-debugging-pipe",
         # Names below .test are this machine; nothing else resolves.
         "--host-resolver-rules=MAP *.test 127.0.0.1, MAP * ~NOTFOUND, EXCLUDE 127.0.0.1"]
SCREENS = {"desktop": (1280, 800), "phone": (390, 800)}


class Browser(contextlib.ExitStack):
    """One tab. `requests` has every address it asked for, `errors` every exception that a script left uncaught."""

    def __init__(self):
        super().__init__()
        profile = self.enter_context(tempfile.TemporaryDirectory(ignore_cleanup_errors=True))
        self.process = self.enter_context(subprocess.Popen(
            ["sh", "-c", 'exec chromium "$@" 3<&0 4>&1 </dev/null >/dev/null', "sh", *FLAGS,
             f"--user-data-dir={profile}", *(["--no-sandbox"] if os.geteuid() == 0 else [])],
            stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, bufsize=0))
        self.callback(self.process.terminate)
        self.unread, self.calls, self.session = b"", 0, {}
        self.requests, self.errors = [], []
        tab = self.call("Target.createTarget", url="about:blank")["targetId"]
        self.session = {"sessionId": self.call("Target.attachToTarget", targetId=tab, flatten=True)["sessionId"]}
        self.call("Runtime.enable")
        self.call("Network.enable")
        self.resize("desktop")

    def receive(self):
        while b"\0" not in self.unread:
            assert select.select([self.process.stdout], [], [], DEADLINE_S)[0], "Chromium does not answer"
            more = self.process.stdout.read(1 << 20)
            assert more, "Chromium has ended"
            self.unread += more
        message, _, self.unread = self.unread.partition(b"\0")
        return json.loads(message)

    def call(self, method, **params):
        self.calls += 1
        self.process.stdin.write(json.dumps({"id": self.calls, "method": method, "params": params, **self.session})
                                 .encode() + b"\0")
        while (message := self.receive()).get("id") != self.calls:
            if message.get("method") == "Network.requestWillBeSent":
                self.requests.append(message["params"]["request"]["url"])
            elif message.get("method") == "Runtime.exceptionThrown":
                self.errors.append(message["params"]["exceptionDetails"])
        assert "error" not in message, message
        return message["result"]

    def value(self, expression):
        answer = self.call("Runtime.evaluate", expression=expression, returnByValue=True)
        assert "exceptionDetails" not in answer, answer
        return answer["result"].get("value")

    def texts(self, selector):
        return self.value(f"[...document.querySelectorAll({json.dumps(selector)})].map(e => e.textContent)")

    def facts(self, selector):
        """Of the description lists below that element."""
        return dict(self.value(f"[...document.querySelectorAll({json.dumps(selector + ' dt')})]"
                               ".map(e => [e.textContent, e.nextSibling.textContent])"))

    def shows(self, text):
        """Wait until that is visible; returns all visible text."""
        def seen():
            page = self.value("document.body?.innerText ?? ''")
            return text.lower() in page.lower() and page
        try:
            return until(text, seen)
        except AssertionError as late:
            raise AssertionError(f"{late}\n{self.value('document.body.innerText')}\n{self.errors}") from None

    def open(self, url):
        """As a deep link does: with a new document."""
        for address in ("about:blank", url):
            self.call("Page.navigate", url=address)
            until(address, lambda: self.value("document.readyState === 'complete' && location.href.slice(0, 5)")
                  == address[:5])

    def click(self, selector, text=""):
        until(f"{selector} {text}", lambda: self.value(
            f"(e => (e?.click(), !!e))([...document.querySelectorAll({json.dumps(selector)})]"
            f".find(e => e.offsetParent && e.textContent.includes({json.dumps(text)})))"))

    def enter(self, selector, text):
        self.value(f"(e => (e.focus(), e.select()))(document.querySelector({json.dumps(selector)}))")
        self.call("Input.insertText", text=text)
        self.call("Input.dispatchKeyEvent", type="keyDown", key="Enter", text="\r", windowsVirtualKeyCode=13)

    def resize(self, screen):
        width, height = SCREENS[screen]
        self.call("Emulation.setDeviceMetricsOverride", width=width, height=height, deviceScaleFactor=1, mobile=False)

    def set_scheme(self, scheme):
        """As a user's system does: "light" or "dark"."""
        self.call("Emulation.setEmulatedMedia", features=[{"name": "prefers-color-scheme", "value": scheme}])

    def look(self, name):
        """The page and each of its cards fit every screen. With SCREENSHOTS=DIR in the environment, they are saved."""
        for screen in reversed(SCREENS):
            self.resize(screen)
            if "SCREENSHOTS" in os.environ:
                self.screenshot(pathlib.Path(os.environ["SCREENSHOTS"]) / f"{name}-{screen}.png")
            clipped = self.value("[...document.querySelectorAll('html, .card')]"
                                 ".filter(e => e.scrollWidth > e.clientWidth).map(e => e.innerText.slice(0, 80))")
            assert not clipped, f"{name} is wider than a {screen}: {clipped}"

    def screenshot(self, path):
        path.write_bytes(base64.b64decode(self.call("Page.captureScreenshot", captureBeyondViewport=True)["data"]))
