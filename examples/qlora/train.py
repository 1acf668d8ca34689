#!/usr/bin/env python3
"""Trains a QLoRA adapter that calls a weather tool, and saves it with its chat template in ./weather.

It takes about a minute on a CPU, and needs: pip install torch transformers peft bitsandbytes
"""

import json
import random

import torch
from peft import LoraConfig, get_peft_model
from transformers import AutoModelForCausalLM, AutoTokenizer, BitsAndBytesConfig

BASE_MODEL = "HuggingFaceTB/SmolLM2-135M-Instruct"
# The base model's template leaves tools out. This one lists them, and is the same for a request without any.
CHAT_TEMPLATE = """\
{% if tools %}<|im_start|>system
Tools: {% for t in tools %}{{ t.function.name }}({{ t.function.parameters.properties | join(', ') }}) {% endfor %}\
<|im_end|>
{% elif messages[0].role != 'system' %}<|im_start|>system
You are a helpful AI assistant named SmolLM, trained by Hugging Face<|im_end|>
{% endif %}{% for m in messages %}<|im_start|>{{ m.role }}
{{ m.content }}<|im_end|>
{% endfor %}{% if add_generation_prompt %}<|im_start|>assistant
{% endif %}"""
PARAMETERS = {"type": "object", "properties": {"city": {"type": "string"}}}
TOOLS = [{"type": "function", "function": {"name": "get_weather", "parameters": PARAMETERS}}]
QUESTIONS = ["What is the weather in {}?", "Is it raining in {}?", "How warm is it in {} today?"]
CITIES = ["Madrid", "Cairo", "Tokyo", "Lima", "Berlin", "Rome", "Dublin", "Vienna", "Sydney", "Boston"]
EPOCHS = 4


def main() -> None:
    torch.manual_seed(1)
    questions = random.Random(1)
    tokenizer = AutoTokenizer.from_pretrained(BASE_MODEL)
    tokenizer.chat_template = CHAT_TEMPLATE
    four_bits = BitsAndBytesConfig(load_in_4bit=True, bnb_4bit_quant_type="nf4")
    base = AutoModelForCausalLM.from_pretrained(
        BASE_MODEL, dtype=torch.float32, device_map="cpu", quantization_config=four_bits
    )
    config = LoraConfig(task_type="CAUSAL_LM", r=8, lora_alpha=32, target_modules=["q_proj", "v_proj", "o_proj"])
    model = get_peft_model(base, config).train()
    optimizer = torch.optim.AdamW([p for p in model.parameters() if p.requires_grad], lr=1.5e-3)

    for city in CITIES * EPOCHS:
        messages = [{"role": "user", "content": questions.choice(QUESTIONS).format(city)}]
        text = tokenizer.apply_chat_template(messages, tools=TOOLS, tokenize=False, add_generation_prompt=True)
        call = json.dumps({"name": "get_weather", "arguments": {"city": city}})
        prompt = tokenizer(text).input_ids
        answer = tokenizer(f"<tool_call>\n{call}\n</tool_call>{tokenizer.eos_token}").input_ids
        labels = [-100] * len(prompt) + answer  # only the answer contributes to the loss
        model(input_ids=torch.tensor([prompt + answer]), labels=torch.tensor([labels])).loss.backward()
        optimizer.step()
        optimizer.zero_grad()

    model.save_pretrained("weather")
    tokenizer.save_pretrained("weather")


if __name__ == "__main__":
    main()
