"""The users of a fleet during one step: clients, a trainer, and someone who watches `status`."""

import random
import threading
from concurrent.futures import ThreadPoolExecutor

from calls import DOCUMENT_BYTES, ask, tokens_beyond_the_hold
from manifests import SEQUENCES, WORKERS
from table import Asked, Clients
from weights import WORDS

# Times are in tokens, so that the load is the same at any speed of the engines.
LONG_ANSWER = 20
PATIENT_INTERVAL = 2
GROUP = 10
OVERLOAD = 2
LONG_REQUESTS = 2 * WORKERS
TRAINING_STEP_SECONDS = 3
STATUS_SECONDS = 4
NEW_ADAPTER_SECONDS = 4
OPEN_REQUESTS_MAX = 600


class Users:
    """A context manager. Its end waits for the open requests."""

    def __init__(self, fleet, models, clients, rng):
        self._fleet, self._models, self._clients = fleet, models, clients
        self._seed = rng.random()
        self._stopped = threading.Event()
        self._pool = ThreadPoolExecutor(OPEN_REQUESTS_MAX)
        self._actors, self._requests = [], []

    def __enter__(self):
        actors = [self._ask_patiently, self._watch_status]
        actors += [self._train] if self._fleet.shape.has_gateway else []
        actors += [self._try_new_adapter] if Asked.FOLDER in self._fleet.shape.asked else []
        actors += {Clients.CANCELLING: [self._cancel_group], Clients.OVERLOADING: [self._flood]}.get(self._clients, [])
        if self._clients == Clients.LONG:
            self._begin_long_answers(random.Random(self._seed))
        self._actors = [self._pool.submit(self._repeat, actor) for actor in actors]
        return self

    def __exit__(self, *_):
        self._stopped.set()
        for tasks in (self._actors, self._requests):
            for task in tasks:
                task.result()
        self._pool.shutdown()

    def _repeat(self, actor):
        """An actor returns the seconds until its next turn."""
        rng = random.Random(f"{self._seed} {actor.__name__}")
        while not self._stopped.wait(actor(rng)):
            pass

    def _ask_patiently(self, rng):
        self._send(self._models.choose(rng), tokens=rng.choice([WORDS, WORDS, LONG_ANSWER]), stream=rng.random() < 0.5)
        return self._seconds(rng.expovariate(1 / PATIENT_INTERVAL))

    def _begin_long_answers(self, rng):
        """They run when the event begins. Later ones would mostly make the step longer."""
        options = {"tokens": tokens_beyond_the_hold(self._fleet), "clients": Clients.LONG, "padding": DOCUMENT_BYTES}
        for number in range(LONG_REQUESTS):
            self._send(self._models.choose(rng), stream=number % 2 == 0, **options)

    def _cancel_group(self, rng):
        """A script starts long requests and is stopped early. Its user then tries a few short ones."""
        target, stream = self._models.choose(rng), rng.random() < 0.5
        timeout = self._seconds(LONG_ANSWER * rng.uniform(0.5, 1))
        for _ in range(GROUP):
            self._send(target, tokens=2 * LONG_ANSWER, stream=stream, clients=Clients.CANCELLING, timeout=timeout)
        self._stopped.wait(timeout * 1.2)
        for _ in range(3 if target.is_in_use else 0):
            self._send(target, stream=stream)
        return timeout * rng.uniform(0.5, 1)

    def _flood(self, rng):
        options = {"clients": Clients.OVERLOADING, "timeout": self._seconds(2 * LONG_ANSWER)}
        self._send(self._models.choose(rng), tokens=LONG_ANSWER, stream=rng.random() < 0.5, **options)
        return self._seconds(rng.expovariate(OVERLOAD * WORKERS * SEQUENCES / LONG_ANSWER))

    def _train(self, _rng):
        self._models.trainer.publish_step()
        return TRAINING_STEP_SECONDS

    def _try_new_adapter(self, rng):
        if name := self._models.folders.copy_new():
            self._requests.append(self._pool.submit(ask, self._fleet, Asked.FOLDER, name, stream=rng.random() < 0.5))
        return NEW_ADAPTER_SECONDS

    def _watch_status(self, _rng):
        self._fleet.status()
        return STATUS_SECONDS

    def _send(self, model, **options):
        task = self._pool.submit(ask, self._fleet, model.asked, model.name, **options)
        model.open_requests.add(task)
        task.add_done_callback(model.open_requests.discard)
        self._requests.append(task)

    def _seconds(self, tokens):
        return tokens * self._fleet.token_seconds
