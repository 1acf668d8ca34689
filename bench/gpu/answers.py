"""Records answers with their log-probabilities, and later compares those with PEFT's.

PEFT scores each answer twice: with the adapter that was asked for, and with a neighbour's weights. The second score
shows that the comparison would have noticed a mix-up.
"""

import asyncio
import json
import subprocess
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path
from statistics import fmean

from client import Client
from servers import ServerError
from workspace import Adapters

PROMPT_TOKENS, ANSWER_TOKENS, CANDIDATES = 32, 16, 5
# A distance is the mean difference of log-probabilities. Rounding to bfloat16 causes about 0.06 in 32 random layers,
# and another adapter about 3.
OWN_DISTANCE_MAX = 0.3
# A mix-up gives a ratio of 1 or less. A real model with large weights moves little, and gives as little as 3.
NEIGHBOUR_OVER_OWN_MIN = 2
REFERENCE = Path(__file__).with_name("peft_reference.py")
REFERENCE_SECONDS_MAX = 1800


@dataclass(frozen=True)
class Answer:
    model: str
    adapter: str  # It is a directory, or "" for the base model.
    neighbour: str
    prompt: list[int]
    tokens: list[int]
    # For each token of the answer, these have the likeliest candidates and their log-probabilities.
    candidates: list[list[int]]
    logprobs: list[list[float]]


@dataclass(frozen=True)
class Verdict:
    model: str
    own: float
    neighbour: float

    def is_right(self) -> bool:
        return self.own <= OWN_DISTANCE_MAX and self.neighbour > NEIGHBOUR_OVER_OWN_MIN * self.own


@dataclass(frozen=True)
class Python:
    """An interpreter that can import PEFT when it has these variables."""

    program: str
    variables: Mapping[str, str]


async def record(client: Client, base_model: str, adapters: Adapters) -> list[Answer]:
    """Asks the base model and all adapters at once, so that they share batches and compete for slots."""
    names, paths = [base_model, *adapters], ["", *map(str, adapters.values())]
    neighbours = [*paths[1:], paths[-2]]
    return await asyncio.gather(*map(lambda *row: _record_one(client, *row), names, paths, neighbours))


def judge(answers: Sequence[Answer], model: Path, python: Python, directory: Path) -> list[Verdict]:
    jobs = [
        {"adapter": adapter, "prompt": answer.prompt, "tokens": answer.tokens, "candidates": answer.candidates}
        for answer in answers
        for adapter in (answer.adapter, answer.neighbour)
    ]
    jobs_file, scores_file = directory / "peft-jobs.json", directory / "peft-scores.json"
    jobs_file.write_text(json.dumps(jobs))
    command = [python.program, *map(str, (REFERENCE, model, jobs_file, scores_file))]
    done = subprocess.run(command, env=python.variables, capture_output=True, text=True, timeout=REFERENCE_SECONDS_MAX)
    if done.returncode != 0:
        raise ServerError(f"PEFT failed:\n{done.stderr[-2000:]}")
    scores = json.loads(scores_file.read_text())
    return [
        Verdict(answer.model, _distance(answer.logprobs, own), _distance(answer.logprobs, neighbour))
        for answer, own, neighbour in zip(answers, scores[::2], scores[1::2], strict=True)
    ]


async def _record_one(client: Client, model: str, adapter: str, neighbour: str) -> Answer:
    prompt = client.prompt(PROMPT_TOKENS)
    reply = await client.complete(model, prompt, ANSWER_TOKENS, logprobs=CANDIDATES, return_tokens_as_token_ids=True)
    found = reply["choices"][0]["logprobs"]
    candidates = [list(map(_token_id, position)) for position in found["top_logprobs"]]
    logprobs = [list(position.values()) for position in found["top_logprobs"]]
    return Answer(model, adapter, neighbour, prompt, list(map(_token_id, found["tokens"])), candidates, logprobs)


def _token_id(text: str) -> int:
    return int(text.removeprefix("token_id:"))


def _distance(ours: list[list[float]], theirs: list[list[float]]) -> float:
    return fmean(abs(a - b) for row in zip(ours, theirs, strict=True) for a, b in zip(*row, strict=True))
