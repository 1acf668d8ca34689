"""What `serve` believes its newest vLLM to have lost, against the registries of both releases."""

import ast

import oracle

# These tables have no classes that serve requests by themselves.
OTHER_TABLES = ("_PREVIOUSLY_SUPPORTED_MODELS", "_OOT_SUPPORTED_MODELS", "_SPECULATIVE_DECODING_MODELS")


def registered_classes(release: oracle.Release) -> set[str]:
    tree = ast.parse((oracle.source_of(release) / "model_executor/models/registry.py").read_text())
    classes = set()
    for node in tree.body:
        match node:
            case ast.Assign([ast.Name(name)], ast.Dict(keys)) if name.endswith("_MODELS") and name not in OTHER_TABLES:
                classes |= {key.value for key in keys if isinstance(key, ast.Constant)}
    return classes


def test_serve_takes_the_older_release_for_the_classes_that_only_it_has() -> None:
    older, newest = map(registered_classes, oracle.GPU_RUNTIMES)
    assert "LlamaForCausalLM" in older & newest
    assert oracle.table("serve", oracle.VLLM[-1]) == sorted(older - newest)
