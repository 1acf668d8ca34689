"""dynamod, google-auth and azure-identity get the same settings, and must send the same request for a token.

The recording server is their proxy and their metadata service, so no request leaves loopback.
"""

import base64
import json

import pytest

from clients import Comparison, Settings
from cloud_servers import call_client
from stores import Answer, Request, Stores

TOKEN = {"access_token": "issued", "token_type": "Bearer", "expires_in": 3600}
IMPERSONATION = "https://iamcredentials.googleapis.com/v1/projects/-/serviceAccounts/a@p.test:generateAccessToken"
USER = {"type": "authorized_user", "client_id": "c", "client_secret": "s+/=", "refresh_token": "1//r"}
EXTERNAL = {
    "type": "external_account",
    "audience": "//iam.googleapis.com/projects/1/locations/global/workloadIdentityPools/p/providers/k",
    "subject_token_type": "urn:ietf:params:oauth:token-type:jwt",
    "token_url": "https://sts.googleapis.com/v1/token",
    "credential_source": {"file": "{home}/token"},
}
SERVICE_ACCOUNT = {
    "type": "service_account",
    "client_email": "a@p.test",
    "private_key_id": "k",
    "token_uri": "https://oauth2.googleapis.com/token",
}
APPLICATION = {"AZURE_TENANT_ID": "t", "AZURE_CLIENT_ID": "c"}
KEY_FILE = {"GOOGLE_APPLICATION_CREDENTIALS": "{home}/key.json"}

# Google's or Azure's, variables, and key.json
CASES = {
    "service account": ("google", KEY_FILE, SERVICE_ACCOUNT),
    "user": ("google", KEY_FILE, USER),
    "external account": ("google", KEY_FILE, EXTERNAL),
    "impersonation": ("google", KEY_FILE, EXTERNAL | {"service_account_impersonation_url": IMPERSONATION}),
    "metadata server": ("google", {"NO_GCE_CHECK": None}, {}),
    "client secret": ("azure", APPLICATION | {"AZURE_CLIENT_SECRET": "s~+"}, {}),
    "workload identity": ("azure", APPLICATION | {"AZURE_FEDERATED_TOKEN_FILE": "{home}/token"}, {}),
    "managed identity": ("azure", {"AZURE_CLIENT_ID": "c"}, {}),
}


class TokenEndpoints(Stores):
    def answer(self, request: Request) -> Answer:
        self.requests.append(request)
        headers = {"Content-Type": "application/json", "Metadata-Flavor": "Google"}
        if request.path.endswith("/openid-configuration"):
            base = f"{request.origin}/t"
            paths = {"token_endpoint": "oauth2/v2.0/token", "authorization_endpoint": "authorize", "issuer": "v2.0"}
            return 200, headers, json.dumps({name: f"{base}/{path}" for name, path in paths.items()})
        if request.path.endswith(":generateAccessToken"):
            return 200, headers, json.dumps({"accessToken": "issued", "expireTime": "2099-01-01T00:00:00Z"})
        if request.path.endswith("/token"):
            return 200, headers, json.dumps(TOKEN)
        return 200, headers, json.dumps({"email": "default", "scopes": []})


def token_requests(requests: list[Request]) -> dict:
    """The last request to each token endpoint, without what the clients are free to choose."""
    found = {}
    for request in requests:
        if request.path.endswith(":generateAccessToken"):
            found["impersonation"] = request.headers["Authorization"], json.loads(request.body)["scope"]
        elif request.path.endswith("/token"):
            form = {name: value for name, value in request.form.items() if name not in ("client_info", "scopes")}
            if "assertion" in form:
                header, claims = (
                    json.loads(base64.urlsafe_b64decode(f"{p}==")) for p in form["assertion"].split(".")[:2]
                )
                form["assertion"] = header, claims | {"iat": 0, "exp": claims["exp"] - claims["iat"]}
            if "subject_token" in form:
                del form["scope"]  # google-auth narrows it before an impersonation
            found[request.origin + request.path] = request.method, form
    return found


@pytest.fixture(scope="module")
def endpoints(tmp_path_factory):
    server = TokenEndpoints(tmp_path_factory.mktemp("tokens"), {})
    yield server
    server.shutdown()


@pytest.mark.parametrize("case", CASES)
def test_requests_a_token_as_the_official_client_does(tmp_path, endpoints, case):
    cloud, variables, key = CASES[case]
    if key is SERVICE_ACCOUNT:
        key = key | {"private_key": endpoints.authority.signing_key("google")[1].read_text()}
    host = endpoints.url.removeprefix("http://")
    loopback = {
        "REQUESTS_CA_BUNDLE": "{ca}",
        "GCE_METADATA_HOST": host,
        "GCE_METADATA_IP": host,
        "GOOGLE_CLOUD_PROJECT": "p",
        "AZURE_POD_IDENTITY_AUTHORITY_HOST": "{url}",
        "AZURE_AUTHORITY_HOST": "https://login.test",
        "AZURE_TOKEN_CREDENTIALS": "prod",
    }
    comparison = Comparison(endpoints, None, tmp_path)
    comparison.configure(Settings(loopback | variables, {"key.json": json.dumps(key), "token": "projected"}))
    ours = comparison.ours("gs://bucket/a" if cloud == "google" else "az://account/box/a").requests
    assert ours[-1].headers["Authorization"] == "Bearer issued"
    endpoints.requests = []
    assert call_client(f"{cloud}_token", {"NO_GCE_CHECK": "false"} | comparison.environment) == "issued"
    assert token_requests(ours) == token_requests(endpoints.requests) != {}
