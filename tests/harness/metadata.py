"""Variables that keep dynamod and the official clients away from the metadata services of AWS, Google and Azure."""

NO_METADATA = {"AWS_EC2_METADATA_DISABLED": "true", "NO_GCE_CHECK": "true", "AZURE_TOKEN_CREDENTIALS": "dev"}
