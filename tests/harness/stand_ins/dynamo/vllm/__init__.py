"""Takes the place of dynamo.vllm, because `dynamo` is a package of several directories."""
