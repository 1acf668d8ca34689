"""reference_answers.py DIRECTORY COUNT PROMPT TOKENS WIDTH: adapters for DIRECTORY/model, and PEFT's answers.

Runs in PEFT's environment. Writes DIRECTORY/adapters/0 ... and DIRECTORY/answers.json, whose first entry is the base
model's answer. An adapter is left out if its answer repeats another, or if rounding could change one of its tokens.
"""

import itertools
import json
import shutil
import sys
from pathlib import Path

import peft
import torch
import transformers

from harness import tiny_model

LOGIT_MARGIN_MIN = 0.02


def greedy_answer(model, tokenizer, prompt: str, count: int) -> str | None:
    tokens = tokenizer(prompt, return_tensors="pt").input_ids
    for _ in range(count):
        best = model(input_ids=tokens).logits[0, -1].topk(2)
        if best.values[0] - best.values[1] < LOGIT_MARGIN_MIN:
            return None
        tokens = torch.cat([tokens, best.indices[:1, None]], dim=1)
    return tokenizer.decode(tokens[0, -count:]).strip()


def main(directory: Path, count: int, prompt: str, tokens: int, width: int) -> None:
    tokenizer = transformers.AutoTokenizer.from_pretrained(directory / "model")
    base = transformers.AutoModelForCausalLM.from_pretrained(directory / "model", dtype=torch.float32)
    answers = [greedy_answer(base, tokenizer, prompt, tokens)]
    assert answers[0], "the base model's answer depends on rounding: choose another prompt"
    seeds = itertools.count(1)
    while len(answers) <= count:
        adapter = directory / "adapters" / str(len(answers) - 1)
        tiny_model.write_adapter(adapter, next(seeds), rank=4, width=width)
        model = peft.PeftModel.from_pretrained(base, adapter)
        answer = greedy_answer(model, tokenizer, prompt, tokens)
        base = model.unload()
        if answer and answer not in answers:
            answers.append(answer)
        else:
            shutil.rmtree(adapter)
    (directory / "answers.json").write_text(json.dumps(answers))


if __name__ == "__main__":
    with torch.no_grad():
        main(Path(sys.argv[1]), int(sys.argv[2]), sys.argv[3], int(sys.argv[4]), int(sys.argv[5]))
