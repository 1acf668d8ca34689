"""The AWS settings that botocore_test.py gives to both clients, by what is expected of them."""

from clients import Settings
from stores import SECRET

ROLE = "arn:aws:iam::123456789012:role/"
PROCESS_OUTPUT = f'{{"Version": 1, "AccessKeyId": "process", "SecretAccessKey": "{SECRET}", "SessionToken": "p"}}'

KEYS = {"AWS_ACCESS_KEY_ID": "environment", "AWS_SECRET_ACCESS_KEY": SECRET}
WEB = {"AWS_WEB_IDENTITY_TOKEN_FILE": "{home}/jwt", "AWS_ROLE_ARN": ROLE + "web"}
CONTAINER = {"AWS_CONTAINER_CREDENTIALS_FULL_URI": "{url}/container"}
INSTANCE = {"AWS_EC2_METADATA_DISABLED": "false", "AWS_EC2_METADATA_SERVICE_ENDPOINT": "{url}"}
INSTANCE_V1 = INSTANCE | {"AWS_EC2_METADATA_SERVICE_ENDPOINT": "{url}/v1/"}
NO_REGION = {"AWS_DEFAULT_REGION": None}
NO_CA = {"AWS_CA_BUNDLE": None}

PROCESS = 'credential_process = cat "{home}/process output"\n'
ASSUME = f"role_arn = {ROLE}outer\n"
SERVICES = (
    "services = mine\n[services mine]\ns3 =\n  endpoint_url = http://s3.test\nsts =\n  endpoint_url = http://sts.test\n"
)
SSO = "sso_start_url = https://sso.test\nsso_region = eu-west-1\nsso_account_id = 1\nsso_role_name = r\n"


def keys(name: str) -> str:
    return f"aws_access_key_id = {name}\naws_secret_access_key = {SECRET}\n"


def aws(variables: dict | None = None, profile: str = "", files: dict | None = None) -> Settings:
    """`profile` follows "[default]" in the config file."""
    return Settings(
        {"AWS_DEFAULT_REGION": "eu-west-1", "AWS_CA_BUNDLE": "{ca}"} | (variables or {}),
        {".aws/config": "[default]\n" + profile, "jwt": "a.b.c", "process output": PROCESS_OUTPUT} | (files or {}),
    )


def config(text: str, variables: dict | None = None) -> Settings:
    return aws(variables, files={".aws/config": text})


def shared(text: str) -> dict:
    return {".aws/credentials": text}


# Both clients send the same requests, signed by the same key.
SAME = {
    # The syntax of the files.
    "indented keys": config(f"[default]\n  aws_access_key_id = k\n  aws_secret_access_key = {SECRET}\n"),
    "colons and capitals": config(f"[default]\nAWS_Access_Key_ID: k\nAWS_SECRET_ACCESS_KEY : {SECRET}\n"),
    "crlf": config(("[default]\n" + keys("k") + SERVICES).replace("\n", "\r\n")),
    "comments": config("# a\n[default] ; b\n; aws_access_key_id = no\n" + keys("k") + "  # c\n"),
    "inherited section": config("[DEFAULT]\nendpoint_url = http://all.test\n[default]\n" + keys("k")),
    "quoted profile": config('[profile "a b"]\n' + keys("k"), {"AWS_PROFILE": "a b"}),
    "profile default": config("[profile default]\n" + keys("k")),
    "nested key is not the profile's": aws(KEYS, "ec2 =\n  endpoint_url = http://ec2.test\n"),
    "other sections": config("[sso-session default]\nregion = x\n[plugins]\nx = y\n[default]\n" + keys("k")),
    "settings in the credentials file": aws(
        KEYS, "endpoint_url = http://a.test", shared("[default]\nendpoint_url = http://b.test")
    ),
    "moved files": aws(
        {"AWS_CONFIG_FILE": "~/c", "AWS_SHARED_CREDENTIALS_FILE": "${HOME}/k"},
        files={"c": "[default]\n" + SERVICES, "k": "[default]\n" + keys("k")},
    ),
    "two profile variables": aws(
        {"AWS_PROFILE": "a", "AWS_DEFAULT_PROFILE": "b"}, files=shared(f"[a]\n{keys('a')}[b]\n{keys('b')}")
    ),
    "a profile inherits nothing from default": aws({"AWS_PROFILE": "a"}, SERVICES, shared("[a]\n" + keys("a"))),
    # Endpoints.
    "region of the profile": aws(WEB | NO_REGION, "region = ap-east-1"),
    "region of the environment": aws(WEB, "region = ap-east-1"),
    "endpoint for all": aws(WEB | {"AWS_ENDPOINT_URL": "http://all.test:9000"}, SERVICES),
    "endpoint for all without a region": aws(WEB | NO_REGION | {"AWS_ENDPOINT_URL": "{url}/prefix"}),
    "endpoint for s3": aws(WEB | {"AWS_ENDPOINT_URL_S3": "http://a.test"}),
    "endpoint for each": aws(
        WEB
        | {
            "AWS_ENDPOINT_URL_S3": "http://a.test",
            "AWS_ENDPOINT_URL_STS": "https://b.test",
            "AWS_ENDPOINT_URL": "http://c.test",
        }
    ),
    "empty endpoint": aws(WEB | {"AWS_ENDPOINT_URL_S3": "", "AWS_ENDPOINT_URL": ""}, SERVICES),
    "endpoint of the profile": aws(WEB, "endpoint_url = https://all.test/"),
    "services": aws(WEB, "endpoint_url = http://all.test\n" + SERVICES),
    "services for others": aws(
        WEB, "endpoint_url = http://all.test\nservices = x\n[services x]\nsqs =\n  endpoint_url = http://q.test"
    ),
    "services not named": aws(WEB, SERVICES.partition("\n")[2]),
    "endpoints ignored": aws(
        WEB | {"AWS_ENDPOINT_URL": "http://a.test", "AWS_IGNORE_CONFIGURED_ENDPOINT_URLS": "True"}
    ),
    "endpoints ignored by the profile": aws(WEB, "ignore_configured_endpoint_urls = true\n" + SERVICES),
    "one is not true": aws(WEB | {"AWS_USE_FIPS_ENDPOINT": "1", "AWS_USE_DUALSTACK_ENDPOINT": "yes"}),
    "variants of the profile": aws(WEB, "use_fips_endpoint = true\nuse_dualstack_endpoint = TRUE"),
    "variant switched off": aws(WEB | {"AWS_USE_FIPS_ENDPOINT": "false"}, "use_fips_endpoint = true"),
    "variants with an endpoint": aws(WEB, "use_fips_endpoint = true\nuse_dualstack_endpoint = true\n" + SERVICES),
    "dual stack for s3": aws(WEB, "s3 =\n  use_dualstack_endpoint = true"),
    "accelerate over path style": aws(KEYS, "s3 =\n  use_accelerate_endpoint = true\n  addressing_style = path"),
    "accelerated endpoint": aws(KEYS | {"AWS_ENDPOINT_URL": "https://s3-accelerate.amazonaws.com"}),
    "legacy sts": aws(WEB | {"AWS_STS_REGIONAL_ENDPOINTS": "legacy"}),
    "legacy sts, signed": aws({}, f"sts_regional_endpoints = legacy\n{ASSUME}source_profile = default\n{keys('k')}"),
    "legacy sts in a newer region": aws(
        WEB | {"AWS_STS_REGIONAL_ENDPOINTS": "legacy", "AWS_DEFAULT_REGION": "af-south-1"}
    ),
    "global region": aws(WEB | {"AWS_DEFAULT_REGION": "aws-global"}),
    "legacy us-east-1": aws(WEB | {"AWS_DEFAULT_REGION": "us-east-1", "AWS_S3_US_EAST_1_REGIONAL_ENDPOINT": "legacy"}),
    "legacy without a region": aws(WEB | NO_REGION, "s3 =\n  us_east_1_regional_endpoint = legacy"),
    "regional us-east-1": aws(WEB | {"AWS_DEFAULT_REGION": "us-east-1"}, "s3_us_east_1_regional_endpoint = regional"),
    # Proxies and CAs.
    "proxies in capitals": aws(
        WEB
        | {
            "http_proxy": None,
            "https_proxy": None,
            "HTTP_PROXY": "{url}",
            "HTTPS_PROXY": "{url}",
            "AWS_ENDPOINT_URL_S3": "http://a.test",
        }
    ),
    "proxy with an exception": aws(
        KEYS
        | {
            "http_proxy": None,
            "no_proxy": None,
            "HTTP_PROXY": "{url}",
            "NO_PROXY": "a,127.0.0.1",
            "AWS_ENDPOINT_URL": "{url}",
        }
    ),
    "ca of the profile": aws(WEB | NO_CA, "ca_bundle = {ca}"),
    "ca of requests": aws(
        KEYS | NO_CA | {"REQUESTS_CA_BUNDLE": "{ca}", "SSL_CERT_FILE": "/etc/ssl/certs/ca-certificates.crt"}
    ),
    # Credentials.
    "session token": aws(KEYS | {"AWS_SESSION_TOKEN": "new", "AWS_CREDENTIAL_EXPIRATION": "2099-01-01T00:00:00Z"}),
    "security token": aws(KEYS | {"AWS_SESSION_TOKEN": "new", "AWS_SECURITY_TOKEN": "old"}),
    "security token of a profile": aws({}, keys("k") + "aws_security_token = old\naws_session_token = new"),
    "keys of one file": aws({}, keys("config") + "aws_session_token = t", shared("[default]\n" + keys("shared"))),
    "empty key": aws({"AWS_ACCESS_KEY_ID": ""}, keys("k")),
    "boto config": aws(
        {"BOTO_CONFIG": "~/b"}, files={"b": "[Credentials]\n" + keys("b"), ".boto": "[Credentials]\n" + keys("no")}
    ),
    "session name": aws(WEB | {"AWS_ROLE_SESSION_NAME": "named"}, "role_session_name = no"),
    "web identity of the profile": aws({}, ASSUME + "web_identity_token_file = {home}/jwt\nrole_session_name = named"),
    "role with options": aws(
        {},
        f"{ASSUME}source_profile = b\nexternal_id = a+b=c\nduration_seconds = 900\nrole_session_name = named\n[profile b]\n{keys('b')}aws_session_token = t",
    ),
    "role with a bad duration": aws({}, f"{ASSUME}source_profile = default\nduration_seconds = 1h\n{keys('k')}"),
    "chain of roles": aws(
        {},
        f"{ASSUME}source_profile = b\n{SERVICES}[profile b]\nrole_arn = {ROLE}inner\nsource_profile = c\nregion = us-west-1",
        shared("[c]\n" + keys("c")),
    ),
    "keys of a source win over its role": aws(
        {}, f"{ASSUME}source_profile = b\n[profile b]\nrole_arn = {ROLE}no\nsource_profile = c\n{keys('b')}"
    ),
    "role from a process": aws({}, f"{ASSUME}source_profile = b\n[profile b]\n{PROCESS}"),
    "role from a web identity": aws(
        WEB, f"{ASSUME}source_profile = b\n[profile b]\nrole_arn = {ROLE}inner\nweb_identity_token_file = {{home}}/jwt"
    ),
    "role from the container": aws(CONTAINER, ASSUME + "credential_source = EcsContainer"),
    "role from the instance": aws(INSTANCE, ASSUME + "credential_source = Ec2InstanceMetadata"),
    "role from the environment": aws(KEYS, ASSUME + "credential_source = Environment"),
    "container token": aws(CONTAINER | {"AWS_CONTAINER_AUTHORIZATION_TOKEN": "t"}),
    "container token file": aws(
        CONTAINER | {"AWS_CONTAINER_AUTHORIZATION_TOKEN": "t", "AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE": "{home}/jwt"}
    ),
    "instance, version 1": aws(INSTANCE_V1),
    "instance of the profile": aws(
        {"AWS_EC2_METADATA_DISABLED": "no"},
        "ec2_metadata_service_endpoint = {url}/v1\nmetadata_service_timeout = 5\nmetadata_service_num_attempts = 2",
    ),
    "instance with limits": aws(
        INSTANCE | {"AWS_METADATA_SERVICE_TIMEOUT": "5", "AWS_METADATA_SERVICE_NUM_ATTEMPTS": "3"}
    ),
    "instance endpoint over its mode": aws(INSTANCE | {"AWS_EC2_METADATA_SERVICE_ENDPOINT_MODE": "IPv6"}),
    "instance endpoint over ipv6": aws(INSTANCE | {"AWS_IMDS_USE_IPV6": "true"}, "imds_use_ipv6 = true"),
}

# botocore finds no credentials and stops; dynamod sends unsigned requests, for public buckets.
ANONYMOUS = {
    "nothing": aws(),
    "instance switched off": aws(INSTANCE | {"AWS_EC2_METADATA_DISABLED": "True"}),
    "instance without a role": aws(INSTANCE | {"AWS_EC2_METADATA_SERVICE_ENDPOINT": "{url}/no-role"}),
    "version 1 switched off": aws(INSTANCE_V1 | {"AWS_EC2_METADATA_V1_DISABLED": "true"}),
    "version 1 switched off by the profile": aws(INSTANCE_V1, "ec2_metadata_v1_disabled = True"),
}

# Neither client asks S3. The key is what dynamod's error says.
REFUSED = {
    "AWS_PROFILE names the profile typo": aws(INSTANCE | {"AWS_PROFILE": "typo"}, keys("k")),
    "without AWS_SECRET_ACCESS_KEY": aws({"AWS_ACCESS_KEY_ID": "k"}, keys("k")),
    "without aws_secret_access_key": aws(INSTANCE, "aws_access_key_id = k"),
    "set AWS_ROLE_ARN": aws(WEB | {"AWS_ROLE_ARN": None}),
    "/absent": aws(WEB | {"AWS_WEB_IDENTITY_TOKEN_FILE": "{home}/absent"}),
    "role_arn alone": aws(INSTANCE, ASSUME),
    "is b, which does not exist": aws({}, ASSUME + "source_profile = b"),
    "source_profile b has no credentials": aws(INSTANCE, ASSUME + "source_profile = b\n[profile b]"),
    "loops": aws({}, f"{ASSUME}source_profile = b\n[profile b]\n{ASSUME}source_profile = default"),
    "both source_profile and credential_source": aws(
        {}, f"{ASSUME}source_profile = default\ncredential_source = Environment\n{keys('k')}"
    ),
    'is "environment"': aws({}, ASSUME + "credential_source = environment"),
    "is Environment, which has no credentials": aws(INSTANCE, ASSUME + "credential_source = Environment"),
    "sso_start_url, which is not supported": aws(INSTANCE, SSO),
    "login_session, which is not supported": aws(INSTANCE, "login_session = s"),
    "exited with 1": aws(INSTANCE, "credential_process = false"),
    '"Version": 1': aws({}, PROCESS, {"process output": PROCESS_OUTPUT.replace("1", "2")}),
    "[services absent]": aws(KEYS, "services = absent"),
    "AWS_ENDPOINT_URL_S3": aws(KEYS | {"AWS_ENDPOINT_URL_S3": "store.test:9000"}),
    "AWS_ENDPOINT_URL_STS": aws(WEB | {"AWS_ENDPOINT_URL_STS": "sts.test"}),
    "AWS_DEFAULT_REGION": aws(KEYS | NO_CA | {"AWS_DEFAULT_REGION": "eu-west-1 # comment"}),
    "addressing_style": aws(KEYS, "s3 =\n  addressing_style = host"),
    "AWS_STS_REGIONAL_ENDPOINTS": aws(WEB | {"AWS_STS_REGIONAL_ENDPOINTS": "global"}),
    "ec2_metadata_service_endpoint_mode": aws(INSTANCE, "ec2_metadata_service_endpoint_mode = 6"),
    "AWS_METADATA_SERVICE_TIMEOUT": aws(INSTANCE | {"AWS_METADATA_SERVICE_TIMEOUT": "1s"}),
}

# botocore refuses these, and released versions of dynamod worked with them. The key is what the warning says.
WARNED = {
    "AWS_PROFILE names the profile typo": aws(KEYS | {"AWS_PROFILE": "typo"}),
    "line 3 of the AWS config file": aws(KEYS, "output = a\noutput = b"),
    "line 1 of the AWS credentials file": aws(KEYS, files=shared("word")),
    "write [profile a]": config("[a]\n" + keys("a"), {"AWS_PROFILE": "a"}),
    "role_arn without source_profile": aws({}, ASSUME + keys("k")),
    "sso_account_id, which is not supported": aws({}, SSO + keys("k")),
    "use_accelerate_endpoint": aws(KEYS | {"AWS_ENDPOINT_URL": "{url}"}, "s3 =\n  use_accelerate_endpoint = true"),
}

# Each provider alone gives another key.
PROVIDERS = {
    "environment": Settings(KEYS),
    "role": Settings(files={".aws/config": ASSUME + "source_profile = source\n"}),
    "web": Settings(WEB),
    "shared": Settings(files={".aws/credentials": "[default]\n" + keys("shared")}),
    "process": Settings(files={".aws/config": PROCESS}),
    "config": Settings(files={".aws/config": keys("config")}),
    "ec2-file": Settings({"AWS_CREDENTIAL_FILE": "~/ec2"}, {"ec2": f"AWSAccessKeyId=ec2\nAWSSecretKey={SECRET}\n"}),
    "boto": Settings(files={".boto": "[Credentials]\n" + keys("boto")}),
    "container": Settings(CONTAINER),
    "instance": Settings(INSTANCE),
}

# These change neither where a request goes nor who signs it: variable, config key, a value.
HARMLESS = [
    ("AWS_ACCOUNT_ID", "aws_account_id", "123456789012"),
    ("AWS_ACCOUNT_ID_ENDPOINT_MODE", "account_id_endpoint_mode", "disabled"),
    ("AWS_AUTH_SCHEME_PREFERENCE", "auth_scheme_preference", "sigv4"),
    ("AWS_CSM_CLIENT_ID", "csm_client_id", "a"),
    ("AWS_CSM_ENABLED", "csm_enabled", "false"),
    ("AWS_CSM_HOST", "csm_host", "127.0.0.1"),
    ("AWS_CSM_PORT", "csm_port", "9"),
    ("AWS_DEFAULTS_MODE", "defaults_mode", "standard"),
    ("AWS_DISABLE_HOST_PREFIX_INJECTION", "disable_host_prefix_injection", "true"),
    ("AWS_DISABLE_REQUEST_COMPRESSION", "disable_request_compression", "true"),
    ("AWS_ENDPOINT_DISCOVERY_ENABLED", "endpoint_discovery_enabled", "true"),
    ("AWS_EXECUTION_ENV", None, "AWS_ECS_FARGATE"),
    ("AWS_LAMBDA_FUNCTION_NAME", None, "a"),
    ("AWS_LOGIN_CACHE_DIRECTORY", None, "{home}"),
    ("AWS_MAX_ATTEMPTS", "max_attempts", "2"),
    ("AWS_REQUEST_CHECKSUM_CALCULATION", "request_checksum_calculation", "when_required"),
    ("AWS_REQUEST_MIN_COMPRESSION_SIZE_BYTES", "request_min_compression_size_bytes", "1"),
    ("AWS_RESPONSE_CHECKSUM_VALIDATION", "response_checksum_validation", "when_required"),
    ("AWS_RETRY_MODE", "retry_mode", "adaptive"),
    ("AWS_S3_DISABLE_EXPRESS_SESSION_AUTH", "s3_disable_express_session_auth", "true"),
    ("AWS_S3_DISABLE_MULTIREGION_ACCESS_POINTS", "s3_disable_multiregion_access_points", "true"),
    ("AWS_S3_USE_ARN_REGION", "s3_use_arn_region", "true"),
    ("AWS_SDK_UA_APP_ID", "sdk_ua_app_id", "a"),
    ("AWS_SIGV4A_SIGNING_REGION_SET", "sigv4a_signing_region_set", "*"),
    ("BOTOCORE_TCP_KEEPALIVE", "tcp_keepalive", "true"),
    ("BOTOCORE_TCP_KEEPALIVE_COUNT", "tcp_keepalive_count", "3"),
    ("BOTOCORE_TCP_KEEPALIVE_IDLE", "tcp_keepalive_idle", "3"),
    ("BOTOCORE_TCP_KEEPALIVE_INTERVAL", "tcp_keepalive_interval", "3"),
    ("BOTO_DISABLE_CRT", None, "true"),
    ("BOTO_EXPERIMENTAL__ADD_PROXY_HOST_HEADER", None, "true"),
    ("BOTO_EXPERIMENTAL__NO_EMPTY_CONTINUE", None, "true"),
    (None, "parameter_validation", "false"),
    (None, "proxy_use_forwarding_for_https", "false"),
    (None, "api_versions", "\n  s3 = 2006-03-01"),
    (None, "s3", "\n  payload_signing_enabled = true\n  use_arn_region = true\n  signature_version = s3v4"),
]

# Settings that cannot be compared here, with the reason.
NOT_COMPARED = {
    "AWS_CONTAINER_CREDENTIALS_RELATIVE_URI": "it names a path at a fixed metadata address",
    "AWS_DATA_PATH": "it replaces botocore's own data; dynamod warns",
    "data_path": "the same",
    "BOTOCORE_EXPERIMENTAL__PLUGINS": "it loads Python code into botocore",
    "proxy_ca_bundle": "for a proxy that itself speaks TLS; dynamod warns",
    "proxy_client_cert": "the same",
}
