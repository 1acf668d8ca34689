// Any bytes as a response or a setting of Google Cloud or Azure.
#include <cstddef>
#include <cstdint>
#include <string>

#include "adapter/sources/cloud/azure_account.h"
#include "adapter/sources/cloud/cloud_listings.h"
#include "adapter/sources/cloud/google_credentials.h"
#include "adapter/sources/cloud/token_client.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace dynamod;
  using namespace dynamod::adapter;
  const std::string text(reinterpret_cast<const char*>(data), size);
  (void)parse_gcs_page(text);
  (void)parse_gcs_object(text);
  (void)parse_azure_page(text, "box");
  (void)parse_google_credentials(text);
  DYN_ASSERT(!json_error_text(text).contains('\n'));
  if (const auto token = parse_token_response(text, WallTime())) {
    DYN_ASSERT(token->value.find_first_of("\r\n ") == std::string::npos);
    DYN_ASSERT(token->lifetime >= Duration::zero());
  }
  const Env connection({{"AZURE_STORAGE_CONNECTION_STRING", text}, {"HOME", ""}});
  if (const auto account = find_azure_account(connection, "one")) {
    DYN_ASSERT(account->sas.find_first_of("\r\n #") == std::string::npos);
  }
  const Env other({{"AZURE_STORAGE_ACCOUNT", "one"}, {"AZURE_STORAGE_KEY", "a2V5"}});
  if (const auto account = find_azure_account(other, text)) {
    DYN_ASSERT(account->endpoint.host == text + ".blob.core.windows.net");
    DYN_ASSERT(account->key.empty() == (text != "one"));
  }
  return 0;
}
