"""Scores tokens with PEFT: peft_reference.py MODEL JOBS SCORES. It runs in a Python that has PyTorch.

JOBS is a JSON list. Each job names an adapter's directory, or "" for the base model, and has a prompt, the tokens of an
answer, and the candidates for each of those. SCORES gets the candidates' log-probabilities, in the same order.
All adapters must have the same rank, scale and modules, and all prompts and answers the same lengths.
"""

import json
import sys
from collections import defaultdict
from contextlib import nullcontext
from pathlib import Path
from typing import Any

import torch
from peft import PeftModel, set_peft_model_state_dict
from safetensors.torch import load_file
from transformers import AutoModelForCausalLM

DEVICE = "cuda" if torch.cuda.is_available() else "cpu"


def score(model: Any, jobs: list[dict[str, Any]]) -> list[list[list[float]]]:
    tokens = torch.tensor([job["prompt"] + job["tokens"][:-1] for job in jobs], device=DEVICE)
    rows = model(input_ids=tokens).logits[:, len(jobs[0]["prompt"]) - 1 :].float().log_softmax(-1).cpu()
    return [
        [row[candidates].tolist() for row, candidates in zip(answer, job["candidates"], strict=True)]
        for answer, job in zip(rows, jobs, strict=True)
    ]


def main(model_directory: str, jobs_file: str, scores_file: str) -> None:
    jobs = json.loads(Path(jobs_file).read_text())
    numbers: dict[str, list[int]] = defaultdict(list)
    for number, job in enumerate(jobs):
        numbers[job["adapter"]].append(number)
    base = AutoModelForCausalLM.from_pretrained(model_directory, dtype=torch.bfloat16).to(DEVICE)
    model = PeftModel.from_pretrained(base, next(filter(None, numbers))).eval()
    scores: dict[int, list[list[float]]] = {}
    for adapter, batch in numbers.items():
        if adapter:
            loaded = set_peft_model_state_dict(model, load_file(f"{adapter}/adapter_model.safetensors", DEVICE))
            if loaded.unexpected_keys:
                raise SystemExit(f"{adapter}: the model has no {loaded.unexpected_keys[0]}")
        with torch.no_grad(), nullcontext() if adapter else model.disable_adapter():
            scores.update(zip(batch, score(model, [jobs[number] for number in batch]), strict=True))
    Path(scores_file).write_text(json.dumps([scores[number] for number in range(len(jobs))]))


if __name__ == "__main__":
    main(*sys.argv[1:])
