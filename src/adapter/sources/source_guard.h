// What one load may reach: the agent's own restrictions and those of the load's terms, which must
// both hold. A store checks the URI, and builds the load's sources from the guard.
//
// The address rule is applied to the address of each connection, so neither DNS rebinding nor
// another spelling of an address gets around it. A proxy resolves names itself, so behind one only
// literal addresses and localhost can be refused.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "adapter/sources/address_range.h"
#include "http/transport.h"
#include "protocol/lora/source_terms.h"
#include "protocol/lora/source_uri.h"

namespace dynamod::adapter {

// The restrictions that the agent's flags set. The default restricts nothing.
struct SourceRestrictions {
  std::vector<std::string> prefixes = {};  // --allow-source; empty: any source
  bool restrict_addresses = false;
  std::vector<AddressRange> allowed_addresses = {};

  [[nodiscard]] bool any() const { return restrict_addresses || !prefixes.empty(); }
};

// A guard is a copyable value. Every refusal is kForbidden, names the rule, and reveals nothing
// about the target.
class SourceGuard {
 public:
  struct AllowList {
    std::string_view rule;  // what a refusal calls it
    std::vector<std::string> prefixes;

    [[nodiscard]] std::unexpected<Error> refuse() const;
  };

  SourceGuard() = default;  // permits everything
  // It uses the prefixes in terms.allowed and terms.within, and whether the terms name a Secret.
  SourceGuard(const SourceRestrictions& agent, const lora::SourceTerms& terms);

  // Whether every list covers `uri`. Pure. Call it before the source or the cache is asked.
  [[nodiscard]] Result<> check(std::string_view uri) const;

  // The transport for a source of `scheme`; `inner` outlives it, and it outlives its calls.
  //   http, https         every request must pass check() and the address rule, which on a cluster
  //                       also covers the private addresses of servers that no list names
  //   oci, or a Secret    every request must pass the address rule
  //   otherwise           the endpoint is the agent's own; the rule binds where it redirects to
  // The agent's own requests for credentials, such as to a metadata service, must not use it.
  [[nodiscard]] std::unique_ptr<http::Transport> transport(lora::SourceScheme scheme,
                                                           http::Transport& inner) const;

  // The lists that apply; none is empty.
  [[nodiscard]] const std::vector<AllowList>& lists() const { return lists_; }

 private:
  class GuardedTransport;

  std::vector<AllowList> lists_;
  bool has_secret_ = false;
  bool restricts_addresses_ = false;
  bool restricts_private_networks_ = false;
  std::vector<AddressRange> allowed_addresses_;
  // Lists the servers of the prefixes that can lift the address rule.
  std::vector<std::string> named_servers_;
};

}  // namespace dynamod::adapter
