"""10,000 models on 200 workers, through the real server. With DYNAMOD_FRAME_TIMES=1 and -s, it also prints frame times."""

import os
import re
from concurrent.futures import ThreadPoolExecutor

from playwright.sync_api import expect

from clusters import model, status_of
from dashboard import card, check_appearance, row, save_screenshot

MODELS, WORKERS = 10_000, 200
ON_EVERY_WORKER = 40
ELEMENTS_MAX = 5000

SCROLL = """async ([across, down]) => {
  const grid = document.querySelector('[role=grid]'), times = [];
  grid.scrollTo(0, 0);
  for (let frame = 0, last = await new Promise(requestAnimationFrame); frame < 60; frame++) {
    grid.scrollBy(across, down);
    const now = await new Promise(requestAnimationFrame);
    times.push(Math.round(now - last));
    last = now;
  }
  times.sort((a, b) => a - b);
  return `median ${times[30]} ms, p95 ${times[56]} ms`;
}"""


def worker_name(number: int) -> str:
    return f"fleet-worker-{number % WORKERS:04}"


def add_model(bare, number: int) -> None:
    holders = range(WORKERS) if number < ON_EVERY_WORKER else [number]
    reason = "RankTooHigh" if number % 50 == 25 else "Loaded"
    copies = {worker_name(holder): "Loaded" for holder in holders} | {worker_name(number): reason}
    bare.add_model("large", model(f"customer-{number:04}", f"s3://loras/{number}"), status_of(copies))


def measure_scrolling(page) -> None:
    """Prints the intervals between frames, and the main thread's CPU time, which depends less on other load."""
    session = page.context.new_cdp_session(page)
    session.send("Performance.enable", {"timeDomain": "threadTicks"})

    def cpu_seconds() -> float:
        return next(
            each["value"]
            for each in session.send("Performance.getMetrics")["metrics"]
            if each["name"] == "TaskDuration"
        )

    for direction, step in (("down", [0, 40]), ("across", [40, 0]), ("by pages", [0, 2000])):
        before = cpu_seconds()
        intervals = page.evaluate(SCROLL, step)
        print(f"scrolling {direction}: {intervals}; CPU {(cpu_seconds() - before) / 60 * 1000:.1f} ms a frame")


def test_a_large_fleet_keeps_the_document_small(page, bare, start_dashboard):
    bare.install_crd()
    kubeconfig = bare.account("large", "dynamomodels", "pods")
    with ThreadPoolExecutor(8) as pool:
        list(pool.map(lambda number: bare.add_worker("large", worker_name(number)), range(WORKERS)))
        list(pool.map(lambda number: add_model(bare, number), range(MODELS)))

    def assert_small(name: str) -> None:
        save_screenshot(page, f"large-{name}")
        assert page.evaluate("document.querySelectorAll('*').length") < ELEMENTS_MAX

    start_dashboard(kubeconfig, "--namespace=large").open(page)
    expect(card(page, "Needs attention")).to_contain_text("the first 100 of 200")
    expect(page.get_by_role("note")).to_contain_text("pods/portforward")
    assert_small("overview")

    page.get_by_role("link", name="Adapters", exact=True).click()
    expect(page.get_by_role("search")).to_contain_text("10,000 adapters · 200 workers")
    page.get_by_label("Order").select_option(label="By name")
    tiles, legend = page.get_by_role("listbox"), page.get_by_role("list", name="Legend")
    expect(legend).to_contain_text("Loaded 9,801")
    assert tiles.evaluate("tiles => tiles.scrollHeight <= tiles.clientHeight")
    tiles.hover(position={"x": 2, "y": 2})
    expect(tiles.get_by_role("option")).to_have_accessible_name(re.compile("^customer-0000.*loaded on 200 workers"))
    assert_small("map")
    check_appearance(page, "large-map")
    tiles.press("End")
    expect(tiles.get_by_role("option")).to_have_accessible_name(re.compile("^customer-9999.*s3://loras/9999"))
    page.keyboard.press("Enter")
    expect(page.get_by_role("heading", level=1)).to_have_text("customer-9999")
    page.go_back()
    tiles.click(position={"x": 2, "y": 2})
    expect(page.get_by_role("heading", level=1)).to_have_text("customer-0000")
    page.go_back()

    page.get_by_role("radio", name="List").check()
    expect(row(page, "customer-0000")).to_contain_text("s3://loras/0")
    assert_small("list")

    page.get_by_role("radio", name="By worker").check()
    expect(legend.get_by_role("listitem")).to_have_text(["Loaded", "Failed"])
    expect(row(page, "customer-0000")).to_be_visible()
    assert_small("matrix")
    if os.environ.get("DYNAMOD_FRAME_TIMES"):
        measure_scrolling(page)

    page.get_by_role("grid").press("Control+End")
    last_cell = row(page, "customer-9999").get_by_role("gridcell", name="Loaded", exact=True)
    expect(last_cell).to_be_in_viewport(ratio=0.9)
    expect(last_cell).to_have_attribute("aria-colindex", str(WORKERS + 1))
    assert_small("matrix-end")
    page.keyboard.press("Enter")
    expect(card(page, "Endpoints")).to_contain_text(worker_name(9999))
    page.go_back()
    expect(page.get_by_role("grid")).to_be_focused()
    expect(last_cell).to_be_in_viewport(ratio=0.9)

    page.get_by_label("Search adapters").fill("9999")
    expect(page.get_by_role("rowheader").get_by_role("link")).to_have_text(["customer-9999"])
    page.get_by_role("link", name="Playground").click()
    page.get_by_placeholder("10,000 adapters").fill("9999")
    expect(card(page, "Adapter")).to_contain_text("customer-9999")
    assert_small("playground")
