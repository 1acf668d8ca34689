"""Given the same settings, dynamod and botocore send their requests to the same hosts, signed by the same keys."""

import itertools
import re
from pathlib import Path

import pytest

import aws_settings
from aws_settings import KEYS, NO_REGION, WEB, aws, keys
from clients import Comparison, Outcome, Settings

REGIONS = [
    "eu-west-1",
    "us-east-1",
    "fips-us-east-2",
    "us-west-2-fips",
    "us-gov-west-1",
    "cn-north-1",
    "eusc-de-east-1",
    "us-iso-east-1",
    "us-isob-east-1",
    "eu-isoe-west-1",
    "us-isof-south-1",
    "xx-future-9",
]
BUCKETS = ["plain-1", "with.dot", "Capital", "under_score", "ab", "10.0.0.1"]
ENDPOINTS = [None, "https://store.test", "http://store.test:9000/prefix", "{url}"]


def named(table: dict):
    return pytest.mark.parametrize(("name", "settings"), table.items(), ids=list(table))


def requests_of(outcome: Outcome) -> list[str]:
    """The calls to STS and the listing of the bucket, which is all that botocore is asked for."""
    lines = []
    for request in outcome.requests:
        form = request.form if request.method == "POST" else {}
        if not form and "list-type" not in request.form:
            continue
        if re.fullmatch(r"dynamod|botocore-session-\d+", form.get("RoleSessionName", "")):
            del form["RoleSessionName"]
        place = request.origin + request.path.rstrip("/") + (" by proxy" if request.is_proxied else "")
        lines.append(
            f"{place} {sorted(form.items())} {request.signer()}, payer {request.headers['x-amz-request-payer']}"
        )
    return lines


def run_both(compare: Comparison, settings: Settings, bucket: str = "bucket", **arguments) -> tuple[Outcome, Outcome]:
    compare.configure(settings)
    return compare.theirs("list_bucket", bucket, arguments), compare.ours(f"s3://{bucket}/a")


def assert_same(theirs: Outcome, ours: Outcome) -> None:
    assert (theirs.error, ours.error, ours.log) == ("", "", "")
    assert requests_of(ours) == requests_of(theirs) != []
    assert "wrong signature" not in str(requests_of(ours))


@named(aws_settings.SAME)
def test_same_requests(compare, name, settings):
    assert_same(*run_both(compare, settings))


@named(aws_settings.ANONYMOUS)
def test_neither_finds_credentials(compare, name, settings):
    theirs, ours = run_both(compare, settings)
    assert re.match("NoCredentialsError|MetadataRetrievalError", theirs.error)
    assert ours.error == ""
    assert {request.signer() for request in ours.requests} == {"anonymous"}
    asked = [[request.path for request in one.requests if "/latest/" in request.path] for one in (theirs, ours)]
    assert asked[0] == asked[1]


@named(aws_settings.REFUSED)
def test_both_refuse(compare, name, settings):
    theirs, ours = run_both(compare, settings)
    assert theirs.error
    assert name in ours.error
    assert requests_of(ours) == requests_of(theirs) == []


@named(aws_settings.WARNED)
def test_warns_where_released_versions_worked(compare, name, settings):
    theirs, ours = run_both(compare, settings)
    assert theirs.error
    assert ours.error == ""
    assert name in ours.log


@pytest.mark.parametrize("names", itertools.combinations_with_replacement(aws_settings.PROVIDERS, 2), ids="+".join)
def test_order_of_providers(compare, names):
    settings = aws()
    for provider in (aws_settings.PROVIDERS[name] for name in set(names)):
        settings.variables |= provider.variables
        for path, text in provider.files.items():
            settings.files[path] = settings.files.get(path, "") + text
    settings.files[".aws/config"] += "[profile source]\n" + keys("source")
    assert_same(*run_both(compare, settings))


@pytest.mark.parametrize(
    "variants", itertools.product(["", "fips"], ["", "dualstack"], ["", "accelerate"]), ids="+".join
)
@pytest.mark.parametrize("region", REGIONS)
def test_partitions_and_variants(compare, region, variants):
    fips, dual_stack, accelerate = map(bool, variants)
    profile = (
        f"use_fips_endpoint = {fips}\nuse_dualstack_endpoint = {dual_stack}\n"
        f"s3 =\n  use_accelerate_endpoint = {accelerate}\n  us_east_1_regional_endpoint = regional"
    )
    theirs, ours = run_both(compare, aws(WEB | {"AWS_DEFAULT_REGION": region}, profile))
    if theirs.error:
        assert re.search("FIPS|Accelerate|dualstack", theirs.error)
        assert re.search("FIPS|dualstack", ours.error)
        assert ours.requests == []
    else:
        assert_same(theirs, ours)


@pytest.mark.parametrize("style", ["auto", "path", "virtual"])
@pytest.mark.parametrize("endpoint", ENDPOINTS)
@pytest.mark.parametrize("bucket", BUCKETS)
def test_addressing(compare, bucket, endpoint, style):
    settings = aws(KEYS | {"AWS_ENDPOINT_URL": endpoint}, f"s3 =\n  addressing_style = {style}")
    theirs, ours = run_both(compare, settings, bucket)
    if (bucket, endpoint, style) == ("with.dot", "{url}", "virtual"):
        # botocore puts the bucket before an IP address, which gives a name that cannot resolve.
        assert "with.dot.127.0.0.1" in theirs.error
        assert (ours.error, ours.requests[0].path) == ("", "/with.dot/")
    else:
        assert_same(theirs, ours)


@pytest.mark.parametrize(("variable", "key", "value"), aws_settings.HARMLESS)
def test_harmless_settings(compare, variable, key, value):
    theirs, ours = run_both(
        compare, aws(WEB | ({variable: value} if variable else {}), f"{key} = {value}" if key else "")
    )
    assert_same(theirs, ours)
    assert [request.origin for request in theirs.requests] == [
        "https://sts.eu-west-1.amazonaws.com",
        "https://bucket.s3.eu-west-1.amazonaws.com",
    ]


@pytest.mark.parametrize("value", ["requester", "true"])
def test_requester_pays(compare, value):
    assert_same(*run_both(compare, aws(KEYS | {"AWS_REQUEST_PAYER": value}), RequestPayer="requester"))


@pytest.mark.parametrize("status", [301, 302, 307])
def test_bucket_in_another_region(compare, status):
    compare.configure(aws(KEYS | {"AWS_USE_DUALSTACK_ENDPOINT": "true"}))
    moved = (status, {"x-amz-bucket-region": "ap-south-1"}, "<Error><Code>Redirect</Code></Error>")
    compare.stores.failures = [moved]
    theirs = compare.theirs("list_bucket", "bucket", {})
    compare.stores.failures = [moved]
    assert_same(theirs, compare.ours("s3://bucket/a"))
    assert "ap-south-1" in theirs.requests[1].origin


@pytest.mark.parametrize(
    ("variables", "their_host", "our_host"),
    [
        (NO_REGION, "s3.amazonaws.com", "s3.us-east-1.amazonaws.com"),
        ({"AWS_REGION": "eu-north-1"}, "s3.eu-west-1.amazonaws.com", "s3.eu-north-1.amazonaws.com"),
        (
            {"AWS_ENDPOINT": "http://a.test", "AWS_VIRTUAL_HOSTED_STYLE_REQUEST": "true"},
            "s3.eu-west-1.amazonaws.com",
            "a.test",
        ),
    ],
)
def test_documented_differences(compare, variables, their_host, our_host):
    theirs, ours = run_both(compare, aws(KEYS | variables))
    assert theirs.requests[0].headers["Host"] == f"bucket.{their_host}"
    assert ours.requests[0].headers["Host"] == f"bucket.{our_host}"


def test_warns_of_another_signature_version(compare):
    _, ours = run_both(compare, aws(KEYS, "s3 =\n  signature_version = s3"))
    assert ours.error == ""
    assert "signature_version of profile default is s3, which is not supported" in ours.log


def test_every_setting_of_botocore_is_classified(official):
    """A newer botocore that reads one more setting fails here."""
    names = official.call("setting_names", {}, "botocore")["result"]
    assert len(names) > 90
    text = Path(aws_settings.__file__).read_text() + Path(__file__).read_text()
    known = set(re.findall(r"\w+", text.replace("\\n", " ")))
    assert [name for name in names if name not in known] == []
