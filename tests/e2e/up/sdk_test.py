"""The unmodified `openai` and `anthropic` SDKs, through the gateway and the agents of two mock workers."""

import importlib
import signal

import pytest

from harness import workers
from harness.mock_fleet import Gateway, MockFleet

pytestmark = pytest.mark.filterwarnings("ignore:deprecated:DeprecationWarning")  # the SDK says so of completions

MESSAGES = [{"role": "user", "content": "Who are you?"}]
ENDLESS = {"ignore_eos": True, "max_tokens": 30_000}  # minutes, at the workers' token rate


class Clients:
    """Both SDKs, and the statuses that they have received."""

    def __init__(self, gateway: Gateway, **options):
        self.statuses: list[int] = []
        hooks = {"response": [lambda response: self.statuses.append(response.status_code)]}
        self.openai_module, self.anthropic_module = map(importlib.import_module, ["openai", "anthropic"])
        self.openai = self.openai_module.OpenAI(
            base_url=f"{gateway.url}/v1",
            api_key="unused",
            http_client=self.openai_module.DefaultHttpxClient(event_hooks=hooks, trust_env=False),
            **options,
        )
        self.anthropic = self.anthropic_module.Anthropic(
            base_url=gateway.url,
            api_key="unused",
            http_client=self.anthropic_module.DefaultHttpxClient(event_hooks=hooks, trust_env=False),
            **options,
        )

    def create(self, api: str, model: str, **options):
        if api == "chat":
            return self.openai.chat.completions.create(model=model, messages=MESSAGES, **options)
        if api == "completions":
            return self.openai.completions.create(model=model, prompt="Who are you?", **options)
        if api == "responses":
            return self.openai.responses.create(model=model, input="Who are you?", **options)
        return self.anthropic.messages.create(model=model, messages=MESSAGES, max_tokens=100, **options)

    def module(self, api: str):
        return self.anthropic_module if api == "messages" else self.openai_module


TEXT_OF = {
    "chat": lambda answer: answer.choices[0].message.content,
    "completions": lambda answer: answer.choices[0].text,
    "responses": lambda answer: answer.output_text,
    "messages": lambda answer: answer.content[0].text,
}


@pytest.fixture(scope="module")
def fleet(tmp_path_factory):
    (packages,) = workers.ensure_environment("sdks").glob("lib/*/site-packages")
    flags = ["--host-slots=4", "--batch-slots=2", "--mock-load-time=500ms", "--mock-token-rate=200"]
    with pytest.MonkeyPatch.context() as patch, MockFleet(tmp_path_factory.mktemp("sdk"), 3, *flags) as started:
        patch.syspath_prepend(packages)
        yield started


@pytest.fixture(scope="module")
def digest(fleet) -> str:
    return fleet.digest("team/a0")


@pytest.fixture
def clients(fleet) -> Clients:
    return Clients(fleet.gateway)


@pytest.mark.parametrize("api", TEXT_OF)
def test_an_answer_has_the_clients_name_and_the_adapters_weights(api, fleet, digest):
    answer = Clients(fleet.gateway, _strict_response_validation=True).create(api, "team/a0")
    assert answer.model == "team/a0"
    assert digest in TEXT_OF[api](answer)


def test_streamed_chat_and_completions(clients, digest):
    chunks = list(clients.create("chat", "team/a0", stream=True, stream_options={"include_usage": True}))
    assert digest in "".join(chunk.choices[0].delta.content for chunk in chunks)
    assert chunks[-1].usage.completion_tokens == len(chunks) - 1
    cut = list(clients.create("completions", "team/a0", stream=True, max_tokens=3))
    assert "".join(chunk.choices[0].text for chunk in cut) == "This is a"
    assert cut[-1].choices[0].finish_reason == "length"
    assert {chunk.model for chunk in chunks + cut} == {"team/a0"}


def test_streamed_responses(clients, digest):
    with clients.openai.responses.stream(model="team/a0", input="Who are you?") as stream:
        events = list(stream)
        text = "".join(event.delta for event in events if event.type == "response.output_text.delta")
        assert digest in text and stream.get_final_response().output_text == text
    assert [event.response.model for event in events if hasattr(event, "response")] == ["team/a0"] * 2
    assert [event.sequence_number for event in events] == list(range(len(events)))


def test_streamed_messages_and_counting(clients, digest):
    with clients.anthropic.messages.stream(model="team/a0", messages=MESSAGES, max_tokens=100) as stream:
        message = stream.get_final_message()
    assert (message.model, message.stop_reason) == ("team/a0", "end_turn")
    assert digest in message.content[0].text
    counted = clients.anthropic.messages.count_tokens(model="team/a0", messages=MESSAGES)
    assert counted.input_tokens == message.usage.input_tokens == 3


def test_embeddings(clients, digest):
    answer = clients.openai.embeddings.create(model="team/a0", input=["one", "two"])
    assert answer.model == "team/a0" and digest in answer.mock
    as_floats = clients.openai.embeddings.create(model="team/a0", input="two", encoding_format="float")
    assert answer.data[0].embedding != answer.data[1].embedding == as_floats.data[0].embedding


def test_the_list_of_models(fleet, clients):
    assert set(fleet.names) <= {model.id for model in clients.openai.models.list()}


@pytest.mark.parametrize("api", ["chat", "messages"])
def test_an_unknown_model_is_not_retried(api, clients):
    with pytest.raises(clients.module(api).NotFoundError, match=r"team/a[0-2]"):
        clients.create(api, "team/a")
    assert clients.statuses == [404]


def test_a_load_that_outlasts_the_hold_is_retried_until_it_ends(fleet):
    impatient = fleet.start_gateway("--hold-limit=50ms")
    for api, name in [("chat", "team/a1"), ("messages", "team/a2")]:
        clients = Clients(impatient, max_retries=60)
        assert fleet.digest(name) in TEXT_OF[api](clients.create(api, name))
        assert set(clients.statuses[:-1]) == {503}


def test_a_worker_that_dies_in_a_stream_raises_an_error(fleet, clients):
    """It is the last test, because the workers are not waited for afterwards."""
    streams = {api: clients.create(api, "team/a0", stream=True, extra_body=ENDLESS) for api in TEXT_OF}
    for stream in streams.values():
        next(stream)
    for worker in {stream.response.headers["x-dynamod-worker"] for stream in streams.values()}:
        fleet.signal_worker(worker, signal.SIGKILL)
    for api, stream in streams.items():
        with pytest.raises(clients.module(api).APIError) as raised:
            list(stream)
        assert "message" in str(raised.value.body), "it is the gateway's event, not a lost connection"
