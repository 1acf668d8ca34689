"""The recording server and the official clients, shared by all tests."""

import pytest

from clients import Comparison, OfficialClient
from harness import namespace, tiny_model
from harness.paths import CACHE
from stores import Stores


@pytest.fixture(scope="session", autouse=True)
def isolated():
    assert namespace.entered(), "start these tests with tests/e2e/sources/run, which isolates them from the network"


@pytest.fixture(scope="session")
def stores(tmp_path_factory):
    files = {file.name: file.read_bytes() for file in (tiny_model.ensure(CACHE) / "adapters" / "alpha").iterdir()}
    server = Stores(tmp_path_factory.mktemp("stores"), files)
    yield server
    server.shutdown()


@pytest.fixture(scope="session")
def official():
    client = OfficialClient()
    yield client
    client.close()


@pytest.fixture
def compare(stores, official, tmp_path):
    stores.failures = []
    return Comparison(stores, official, tmp_path)
