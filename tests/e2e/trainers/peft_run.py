"""peft_run.py MODEL DIRECTORY SEED: trains a LoRA with PEFT, and saves it over whatever the directory holds.

Runs in TRL's environment. Prints as JSON a prompt, and PEFT's answer to it: the tokens and their log-probabilities.
"""

import json
import sys

import peft
import torch
import transformers

STEPS, TOKENS = 5, 8


def main(model_directory, directory, seed):
    torch.manual_seed(seed)
    # Longer than a block of the prefix cache, which must not answer for another version.
    text = "the quick brown fox jumps over the lazy dog " * 20
    prompt = transformers.AutoTokenizer.from_pretrained(model_directory)(text, return_tensors="pt").input_ids
    base = transformers.AutoModelForCausalLM.from_pretrained(model_directory, dtype=torch.float32)
    model = peft.get_peft_model(base, peft.LoraConfig(r=8, target_modules="all-linear"))
    optimizer = torch.optim.AdamW(model.parameters(), lr=0.01)
    lesson = torch.cat([prompt, torch.randint(3, 200, (1, TOKENS))], dim=1)
    for _ in range(STEPS):
        model(input_ids=lesson, labels=lesson).loss.backward()
        optimizer.step()
        optimizer.zero_grad()
    model.save_pretrained(directory)

    tokens, logprobs = prompt, []
    with torch.no_grad():
        for _ in range(TOKENS):
            best = model(input_ids=tokens).logits[0, -1].log_softmax(-1).max(-1)
            tokens = torch.cat([tokens, best.indices.view(1, 1)], dim=1)
            logprobs.append(best.values.item())
    print(json.dumps({"prompt": prompt[0].tolist(), "tokens": tokens[0, -TOKENS:].tolist(), "logprobs": logprobs}))


if __name__ == "__main__":
    main(sys.argv[1], sys.argv[2], int(sys.argv[3]))
