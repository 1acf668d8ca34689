"""A running `dynamod ui`, the browser that opens it, and checks that apply to every screen."""

import os
import re
import shutil
from pathlib import Path

from playwright.sync_api import Browser, Locator, Page, Playwright

from harness.paths import DYNAMOD, REPOSITORY
from harness.process import Process

WAIT_SECONDS = 120  # for a build with sanitizers on a busy machine
AXE = REPOSITORY / "src/ui/web/node_modules/axe-core/axe.min.js"
WIDE, NARROW = {"width": 1360, "height": 800}, {"width": 390, "height": 800}


class Dashboard:
    def __init__(self, kubeconfig: Path, log: Path, *flags: str):
        self.process = Process("ui", [DYNAMOD, "ui", f"--kubeconfig={kubeconfig}", *flags], log)
        pattern = re.compile(r"(http://127\.0\.0\.1:(\d+))/#token=(\S+)\s")
        self.process.wait_until(lambda: pattern.search(log.read_text()), WAIT_SECONDS, "address")
        self.origin, self.port, self.token = pattern.search(log.read_text()).groups()
        self.address = f"{self.origin}/#token={self.token}"

    def open(self, page: Page, route: str = "") -> None:
        page.goto(self.address)
        page.get_by_role("status").wait_for()
        if route:
            page.goto(f"{self.origin}/#/{route}")


def launch(playwright: Playwright) -> Browser:
    program = os.environ.get("DYNAMOD_CHROMIUM") or shutil.which("chromium")
    assert program, "chromium is not on PATH: run `tools/bootstrap browser`, or set DYNAMOD_CHROMIUM"
    return playwright.chromium.launch(executable_path=program, args=["--disable-gpu", "--disable-quic"])


def row(page: Page, name: str) -> Locator:
    """Returns an adapter's row of the list or the matrix."""
    return page.get_by_role("row").filter(has=page.get_by_role("link", name=name, exact=True))


def card(page: Page, title: str) -> Locator:
    return page.get_by_role("region", name=title, exact=True)


def set_theme(page: Page, theme: str) -> None:
    page.emulate_media(color_scheme=theme)
    page.locator(f"html[data-theme={theme}]").wait_for()


def accessibility_violations(page: Page) -> list[str]:
    if not page.evaluate("'axe' in window"):
        page.evaluate(AXE.read_text() + ";0")
    found = page.evaluate("axe.run({preload: false, resultTypes: ['violations']}).then(all => all.violations)")
    return [f"{rule['id']}: {node['html']}: {node['failureSummary']}" for rule in found for node in rule["nodes"]]


def overflows_sideways(page: Page) -> bool:
    return page.evaluate(
        "[document.body, document.querySelector('main')].some(each => each.scrollWidth > each.clientWidth)"
    )


def check_appearance(page: Page, name: str) -> None:
    """Checks accessibility in both themes, and that a narrow window needs no sideways scrolling."""
    for theme in ("dark", "light"):
        set_theme(page, theme)
        save_screenshot(page, f"{name}-{theme}")
        violations = accessibility_violations(page)
        assert not violations, "\n".join(violations)
    page.set_viewport_size(NARROW)
    save_screenshot(page, f"{name}-narrow")
    assert not overflows_sideways(page)
    page.set_viewport_size(WIDE)


def save_screenshot(page: Page, name: str) -> None:
    if directory := os.environ.get("DYNAMOD_SCREENSHOTS"):
        size = page.viewport_size
        hidden = page.evaluate("(main => main.scrollHeight - main.clientHeight)(document.querySelector('main'))")
        page.set_viewport_size(size | {"height": size["height"] + hidden})
        page.evaluate("new Promise(done => requestAnimationFrame(() => requestAnimationFrame(done)))")
        page.screenshot(path=Path(directory) / f"{name}.png")
        page.set_viewport_size(size)
