"""The overview, the matrix and a model's page, on a working cluster."""

import json
import re
import urllib.request

import pytest
from playwright.sync_api import expect

import store
from clusters import BASE, WAIT, model
from dashboard import WAIT_SECONDS, card, check_appearance, row, save_screenshot, set_theme

ABOVE_ZERO = r"[0.]*[1-9]"


def send_traffic_until(page, fleet, locator, name="support"):
    for _ in range(WAIT_SECONDS * 10):
        if locator.is_visible():
            return
        fleet.chat(name)
        page.wait_for_timeout(100)
    raise AssertionError(f"traffic never made {locator} appear")


def test_the_overview_starts_with_what_needs_attention(page, dashboard, fleet):
    dashboard.open(page)
    attention = card(page, "Needs attention")
    expect(attention).to_contain_text("There is nothing at the source.")
    expect(page.get_by_role("heading", level=2).first).to_have_text("Needs attention")
    expect(card(page, "Base models").get_by_role("row").filter(has_text=BASE)).to_contain_text("2 of 2")
    send_traffic_until(page, fleet, card(page, "Busiest models").get_by_role("link", name="support"))
    send_traffic_until(page, fleet, card(page, "Busiest models").get_by_role("columnheader", name="Cached"))
    send_traffic_until(page, fleet, card(page, "Other models").get_by_role("cell", name=BASE), BASE)
    expect(card(page, "Other models")).not_to_contain_text("support")
    expect(page.get_by_text(re.compile(f"^{ABOVE_ZERO}.* in/s$"))).to_be_visible()
    expect(card(page, "Load")).to_contain_text("The workers are keeping up.")
    check_appearance(page, "overview")

    attention.get_by_role("button", name="Copy").click()
    expect(attention.get_by_role("button", name="Copied")).to_be_visible()
    assert " why broken -n dynamo-system" in page.evaluate("navigator.clipboard.readText()")
    attention.get_by_role("link", name="broken").click()
    expect(card(page, "Endpoints")).to_contain_text("SourceNotFound")
    expect(card(page, "Conditions")).to_contain_text("It is not ready")
    expect(card(page, "Conditions")).not_to_contain_text("no worker is ready")
    expect(card(page, "Events")).to_contain_text("SourceNotFound: (see above)")
    expect(page.get_by_text("s3://loras/missing/: nothing is there")).to_have_count(1)
    check_appearance(page, "model-failed")


def test_the_page_shows_a_url_at_which_clients_get_answers(page, dashboard, fleet):
    dashboard.open(page)
    page.get_by_role("banner").get_by_role("button", name="Copy").click()
    expect(page.get_by_role("button", name="Copied")).to_be_visible()
    url = page.evaluate("navigator.clipboard.readText()")
    with urllib.request.urlopen(f"{url}/models", timeout=WAIT_SECONDS) as answer:
        assert "support" in [each["id"] for each in json.load(answer)["data"]]
    expect(card(page, "URL for clients")).to_contain_text(url)
    server = fleet.kubectl("config", "view", "--output=jsonpath={.clusters[0].cluster.server}")
    expect(page.get_by_role("banner")).not_to_contain_text(server.removeprefix("https://"))


def test_the_chart_starts_with_the_requests_from_before_the_visit(page, fleet, start_dashboard):
    def recorded() -> int:
        fleet.chat("support")
        return sum("requests" in period for period in fleet.activity()["past"])

    fleet.process.wait_until(lambda: recorded() >= 3, WAIT_SECONDS, "three periods with requests")
    start_dashboard(fleet.kubeconfig).open(page)
    opened = page.evaluate("performance.timeOrigin")
    start = card(page, "Traffic").locator("time")
    expect(start).to_be_visible()
    page.wait_for_function("([time, limit]) => Date.parse(time.dateTime) < limit", arg=[start.element_handle(), opened])


def test_a_few_workers_get_a_list_with_rank_source_and_use(page, dashboard, fleet):
    fleet.apply(model("counted", "s3://loras/pirate", placement={"policy": "OnDemand"}))
    fleet.kubectl("wait", "dynamomodel/counted", "--for=condition=Ready", WAIT)
    dashboard.open(page, "adapters")
    cells = row(page, "counted").get_by_role("cell")
    expect(cells).to_have_text(
        ["Ready", re.compile("When called|On 1"), "4", "0", "not yet", "s3://loras/pirate", BASE]
    )
    for _ in range(3):
        fleet.chat("counted")
    used = ["Ready", re.compile(r"On \d of 2 workers"), "4", "3", re.compile("now|ago"), "s3://loras/pirate", BASE]
    expect(cells).to_have_text(used)
    expect(row(page, "broken")).to_contain_text("There is nothing at the source.")
    check_appearance(page, "list")
    fleet.kubectl("delete", "dynamomodel/counted")


def test_unused_adapters_and_a_canarys_totals_are_one_click_away(page, dashboard, fleet):
    dashboard.open(page)
    fleet.chat("support")
    card(page, "Base models").get_by_role("row").filter(has_text=BASE).get_by_role("link", name="unused").click()
    expect(page.get_by_role("combobox", name="State")).to_have_value("unused")
    expect(page.get_by_role("rowheader").first).to_be_visible()
    expect(row(page, "support")).to_have_count(0)

    dashboard.open(page, "models/dynamo-system/support")
    expect(card(page, "Totals by version").get_by_role("row", name="Output tokens")).to_contain_text(re.compile(r"\d"))
    expect(card(page, "Details")).to_contain_text("Last used")
    check_appearance(page, "model-totals")


def test_the_matrix_follows_a_download_a_request_and_a_deletion(page, dashboard, fleet):
    dashboard.open(page, "adapters?view=workers")
    expect(row(page, "support").get_by_role("gridcell", name="Loaded; Canary loaded")).to_have_count(2)
    expect(row(page, "broken").get_by_role("gridcell", name="Failed: SourceNotFound")).to_have_count(2)
    expect(row(page, "slow").get_by_role("gridcell", name="another base model")).to_have_count(2)

    fleet.apply(model("large", "s3://loras/held/pirate"))
    fetching = row(page, "large").get_by_role("gridcell", name=re.compile(r"Fetching \d+%: \d+ KiB of 466 KiB"))
    expect(fetching.first).to_have_text(re.compile(r"^[1-5]\d%"))
    fleet.apply(
        model("next", "s3://loras/hello", canary={"source": {"uri": "s3://loras/held/again/pirate"}, "weight": 0})
    )
    expect(row(page, "next").get_by_role("gridcell", name=re.compile(r"Loaded; Canary \d+% fetched"))).to_have_count(2)
    expect(row(page, "rare").get_by_role("gridcell", name="Not loaded")).to_have_count(2)
    fleet.chat("rare")
    expect(row(page, "rare").get_by_role("gridcell", name="Loaded on demand")).to_have_text("Loaded")
    expect(page.get_by_role("list", name="Legend")).to_have_count(0)
    check_appearance(page, "matrix")

    store.released.set()
    expect(row(page, "large").get_by_role("gridcell", name="Loaded", exact=True)).to_have_count(2)
    expect(row(page, "next").get_by_role("gridcell", name="Loaded; Canary loaded")).to_have_count(2)
    fleet.kubectl("delete", "dynamomodel", "large", "next", "--wait=false")
    expect(row(page, "large")).to_have_count(0)
    expect(row(page, "next")).to_have_count(0)


def test_filters_survive_a_reload_and_the_way_back(page, dashboard):
    dashboard.open(page, "adapters")
    names = page.get_by_role("rowheader").get_by_role("link")
    page.get_by_label("State").select_option(label="Needs attention")
    expect(names).to_have_text(["broken"])
    page.get_by_label("Search adapters").press_sequentially("supp")
    expect(page.get_by_role("heading", name="No adapter matches")).to_be_visible()
    save_screenshot(page, "matrix-no-match")
    page.get_by_label("State").select_option(label="With a canary")
    expect(names).to_have_text(["support"])

    page.reload()
    names.click()
    expect(page.get_by_role("heading", level=1)).to_have_text("support")
    page.reload()
    expect(page).to_have_title("support · dynamod")
    page.go_back()
    expect(page.get_by_label("Search adapters")).to_have_value("supp")
    expect(names).to_have_text(["support"])
    page.go_back()
    expect(page).to_have_title("Overview · dynamod")
    assert dashboard.token not in page.url


def test_a_model_shows_its_canary_and_traffic_by_version(page, dashboard, fleet):
    dashboard.open(page, "models/dynamo-system/support")
    expect(card(page, "Conditions")).to_contain_text("The model is ready.")
    expect(page.get_by_role("heading", level=2).filter(has_text=re.compile("Conditions|Endpoints"))).to_have_text(
        ["Endpoints", "Conditions"]
    )
    expect(page.locator(".title").get_by_text(re.compile("ready", re.IGNORECASE))).to_have_count(1)
    digest = fleet.kubectl("get", "dynamomodel/support", "--output=jsonpath={.status.endpoints[0].digest}")
    assert digest.startswith("sha256:")
    expect(card(page, "Details")).to_contain_text(digest)
    expect(card(page, "Canary")).to_contain_text("canary 25%")
    expect(card(page, "Commands")).to_contain_text("canary promote support -n dynamo-system")
    both = re.compile(rf"Requests per second\s*stable {ABOVE_ZERO}.*canary {ABOVE_ZERO}")
    send_traffic_until(page, fleet, page.get_by_role("figure").filter(has_text=both))
    check_appearance(page, "model")


@pytest.mark.failing_requests
def test_a_model_shows_its_history_and_its_deletion(page, dashboard, fleet):
    fleet.apply(model("changing", "s3://loras/hello"))
    fleet.kubectl("wait", "dynamomodel/changing", "--for=condition=Ready", WAIT)
    dashboard.open(page, "models/dynamo-system/changing")
    expect(card(page, "History")).to_contain_text("No earlier source")
    fleet.patch_spec("changing", source={"uri": "s3://loras/robot"})
    expect(card(page, "History").get_by_role("row").last).to_contain_text(re.compile("s3://loras/hello.*Served"))
    expect(card(page, "Commands")).to_contain_text("rollout undo changing")
    save_screenshot(page, "model-history")
    fleet.kubectl("delete", "dynamomodel/changing", "--wait=false")
    expect(page.get_by_role("heading", level=1)).to_have_text("No such model")
    save_screenshot(page, "model-missing")


def test_the_keyboard_reaches_a_model_through_the_matrix(page, dashboard):
    dashboard.open(page)
    expect(card(page, "Base models")).to_be_visible()
    focused, press = page.locator(":focus"), page.keyboard.press
    for name in ("Skip to content", "Overview", "Adapters"):
        press("Tab")
        expect(focused).to_have_text(name)
        expect(focused).to_have_css("outline-style", "solid")
    press("Enter")
    expect(page.get_by_role("radio", name="List")).to_be_checked()
    press("/")
    page.keyboard.type("qwen/")
    expect(page.get_by_label("Search adapters")).to_have_value("qwen/")
    for _ in range(5):
        press("Tab")
    press("ArrowRight")
    press("ArrowRight")
    expect(page.get_by_role("radio", name="By worker")).to_be_checked()
    press("Tab")
    expect(page.get_by_role("grid")).to_be_focused()
    press("Control+End")
    active = page.locator(f"#{focused.get_attribute('aria-activedescendant')}")
    expect(active).to_have_accessible_name("Loaded; Canary loaded")
    expect(active).to_have_css("outline-style", "solid")
    expect(page.locator(".selection")).to_contain_text(re.compile("support .*fleet-worker"))
    save_screenshot(page, "matrix-keyboard")
    press("Enter")
    expect(page.get_by_role("heading", level=1)).to_have_text("support")
    press("Tab")
    expect(focused).to_have_text("Try in the playground")


def test_the_theme_follows_the_system_until_it_is_chosen(page, dashboard):
    dashboard.open(page)
    body = page.locator("body")
    light = body.evaluate("body => getComputedStyle(body).backgroundColor")
    set_theme(page, "dark")
    expect(body).not_to_have_css("background-color", light)
    page.get_by_role("button", name="Use the light theme").click()
    page.reload()
    expect(page.get_by_role("button", name="Use the dark theme")).to_be_visible()
    expect(body).to_have_css("background-color", light)
