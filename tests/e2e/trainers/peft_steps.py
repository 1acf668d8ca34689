"""peft_steps.py MODEL DIRECTORY URL: trains a LoRA, and publishes each step under a new name and under one name.

Runs in TRL's environment. Prints as JSON the engine's settings, and for each step the log-probabilities of the likeliest
next tokens: PEFT's, and those that the two names answer with.
"""

import json
import shutil
import sys
from pathlib import Path

import accelerate
import peft
import requests
import torch
import transformers
from trl.generation.async_vllm_client import AsyncVLLMClient

STEPS, TOKENS = 5, 5


def served(url, name, prompt):
    body = {"model": name, "prompt": prompt, "max_tokens": 1, "temperature": 0, "logprobs": TOKENS}
    body["return_tokens_as_token_ids"] = True  # several tokens may have the same text
    answer = requests.post(f"{url}/v1/completions", json=body, timeout=300)
    answer.raise_for_status()
    return sorted(answer.json()["choices"][0]["logprobs"]["top_logprobs"][0].values(), reverse=True)


def main(model_directory, directory, url):
    torch.manual_seed(1)
    accelerate.PartialState(cpu=True)  # for the client's logger
    client = AsyncVLLMClient(url)
    client.wait_for_server_ready()
    # Longer than a block of the prefix cache, which must not answer for another step.
    text = "the quick brown fox jumps over the lazy dog " * 20
    tokens = transformers.AutoTokenizer.from_pretrained(model_directory)(text, return_tensors="pt").input_ids
    base = transformers.AutoModelForCausalLM.from_pretrained(model_directory, dtype=torch.float32)
    model = peft.get_peft_model(base, peft.LoraConfig(r=8, target_modules="all-linear"))
    optimizer = torch.optim.AdamW(model.parameters(), lr=0.01)
    steps = []
    for step in range(STEPS):
        model(input_ids=tokens, labels=tokens).loss.backward()
        optimizer.step()
        optimizer.zero_grad()
        model.save_pretrained(directory / "latest")
        names = f"policy-v{step}", "policy"
        for name in names:
            client.load_lora_adapter(name, str(directory / "latest"))
        shutil.rmtree(directory / "latest")
        with torch.no_grad():
            own = model(input_ids=tokens).logits[0, -1].log_softmax(-1).topk(TOKENS).values.tolist()
        steps.append([own, *(served(url, name, tokens[0].tolist()) for name in names)])
    settings = client.get_server_info() | requests.get(f"{url}/version", timeout=300).json()
    print(json.dumps({"settings": settings, "length": client.get_max_model_len(), "steps": steps}))


if __name__ == "__main__":
    main(sys.argv[1], Path(sys.argv[2]), sys.argv[3])
