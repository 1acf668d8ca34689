"""Tiny, randomly initialised base models, made by transformers. Runs in PEFT's environment."""

import json
from pathlib import Path

import torch
import transformers as tf
from safetensors.torch import load_file, save_file

# No two widths are equal, so a transposed or confused shape cannot pass. vLLM's CPU attention needs heads of 32.
SIZES = {
    "vocab_size": 384,
    "hidden_size": 96,
    "intermediate_size": 160,
    "num_hidden_layers": 2,
    "num_attention_heads": 4,
    "num_key_value_heads": 2,
    "head_dim": 32,
    "max_position_embeddings": 1024,
    "initializer_range": 0.1,
    "pad_token_id": 0,
    "bos_token_id": 1,
    "eos_token_id": 2,
}
# For architectures that derive the size of a head from hidden_size.
DERIVED = {key: value for key, value in SIZES.items() if key != "head_dim"} | {"hidden_size": 128}
TOWER = {
    "hidden_size": 32,
    "intermediate_size": 48,
    "num_hidden_layers": 1,
    "num_attention_heads": 1,
    "image_size": 28,
    "patch_size": 14,
}
EXPERTS = {"num_experts": 4, "num_experts_per_tok": 2, "moe_intermediate_size": 64}
IMAGE_TOKENS = {"image_token": "<image>", "boi_token": "<boi>", "eoi_token": "<eoi>", "video_token": "<video>"}
QWEN_TOWER = {"depth": 1, "hidden_size": 32, "intermediate_size": 48, "num_heads": 1}
QWEN_TOKENS = {"image_token_id": 3, "vision_start_token_id": 4, "vision_end_token_id": 5, "video_token_id": 6}
QWEN_ROPE = {"rope_parameters": {"rope_type": "default", "rope_theta": 10000.0, "mrope_section": [4, 6, 6]}}


def make(name: str, **sizes) -> tf.PreTrainedModel:
    """The same weights for the same arguments. `sizes` override those of the decoder."""
    own, derived = SIZES | sizes, DERIVED | sizes
    torch.manual_seed(1)
    match name:
        case "llama":
            return tf.LlamaForCausalLM(tf.LlamaConfig(**own | {"num_attention_heads": 6}))
        case "qwen2":
            return tf.Qwen2ForCausalLM(tf.Qwen2Config(**derived, tie_word_embeddings=True))
        case "phi3":
            return tf.Phi3ForCausalLM(tf.Phi3Config(**derived, original_max_position_embeddings=1024))
        case "classifier":
            return tf.Qwen3ForSequenceClassification(tf.Qwen3Config(**own, num_labels=3))
        case "gemma3":
            tokens = {"image_token_index": 3, "boi_token_index": 4, "eoi_token_index": 5, "mm_tokens_per_image": 4}
            return tf.Gemma3ForConditionalGeneration(tf.Gemma3Config(text_config=own, vision_config=TOWER, **tokens))
        case "gemma3_text":
            return tf.Gemma3ForCausalLM(tf.Gemma3TextConfig(**own))
        case "qwen2_5_vl":
            tower = QWEN_TOWER | {"out_hidden_size": 128, "fullatt_block_indexes": [0]}
            config = tf.Qwen2_5_VLConfig(text_config=derived | QWEN_ROPE, vision_config=tower, **QWEN_TOKENS)
            return tf.Qwen2_5_VLForConditionalGeneration(config)
        case "qwen3_moe":
            return tf.Qwen3MoeForCausalLM(tf.Qwen3MoeConfig(**own | EXPERTS))
        case "gpt_oss":
            experts = {"num_local_experts": 4, "num_experts_per_tok": 2, "sliding_window": 64}
            return tf.GptOssForCausalLM(tf.GptOssConfig(**own | experts))
    raise ValueError(name)


def save(name: str, folder: Path, tokenizer_file: Path) -> None:
    """With the tokenizer and the image processor that engines need to start."""
    make(name).save_pretrained(folder)
    vocabulary = json.loads(tokenizer_file.read_text())["model"]["vocab"]
    text = tokenizer_file.read_text()
    for number, token in enumerate(IMAGE_TOKENS.values(), 3):  # they take the places of unused bytes
        old = next(key for key, value in vocabulary.items() if value == number)
        text = text.replace(f"{json.dumps(old, ensure_ascii=False)}: {number},", f'"{token}": {number},', 1)
    (folder / "tokenizer.json").write_text(text)
    tokenizer = tf.PreTrainedTokenizerFast(
        tokenizer_file=str(folder / "tokenizer.json"), eos_token="<|im_end|>", extra_special_tokens=IMAGE_TOKENS
    )
    tokenizer.save_pretrained(folder)
    if name == "gemma3":
        # vLLM reads the encoder only under the names of published checkpoints.
        weights = load_file(folder / "model.safetensors")
        renamed = {key.replace("vision_tower.", "vision_tower.vision_model."): value for key, value in weights.items()}
        save_file({key: value.clone() for key, value in renamed.items()}, folder / "model.safetensors")
        tokenizer.add_tokens(["\n" * count for count in range(1, 5)])  # vLLM looks them up
        images = tf.Gemma3ImageProcessor(size={"height": 28, "width": 28})
        tf.Gemma3Processor(images, tokenizer, image_seq_length=4).save_pretrained(folder)
    if name == "qwen2_5_vl":
        processor = tf.Qwen2_5_VLProcessor(tf.Qwen2VLImageProcessor(), tokenizer, tf.Qwen2VLVideoProcessor())
        processor.save_pretrained(folder)
