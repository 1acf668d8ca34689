// What follows from a registry's host name: its API's address, and the cloud that runs it. Pure.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "base/text/url.h"
#include "protocol/lora/source_uri.h"

namespace dynamod::adapter {

inline constexpr std::string_view kDockerHub = "index.docker.io";

struct OciRepository {
  std::string host;  // lower-case, with its port; kDockerHub for all of Docker Hub's names
  std::string name;  // "team/adapter"
};

[[nodiscard]] OciRepository oci_repository(const lora::SourceUri& uri);
[[nodiscard]] std::string canonical_registry(std::string_view host);

// "<scheme>://<host>/v2/<name>/<path>"
[[nodiscard]] Result<Url> registry_url(const OciRepository& repository, std::string_view scheme,
                                       std::string_view path);

// Whether `host` is localhost or a loopback address, with any port.
[[nodiscard]] bool is_loopback_registry(std::string_view host);

enum class RegistryCloud : std::uint8_t { kNone, kAws, kGoogle, kAzure };

// A cloud's identity goes only to hosts for which this names that cloud, so it accepts no name
// that a customer of the cloud can point at a server.
[[nodiscard]] RegistryCloud registry_cloud(std::string_view host);

struct EcrApi {
  std::string region;
  std::string host;
};

// Recognises <account>.dkr.ecr.<region>.amazonaws.com, and its FIPS, China and dual-stack forms.
// Returns nothing for other hosts.
[[nodiscard]] std::optional<EcrApi> ecr_api(std::string_view host);

}  // namespace dynamod::adapter
