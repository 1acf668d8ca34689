// The embedded API server names itself in its version.
#include "cli/plugin/source_argument.h"

#include <fmt/format.h>

#include "cli/adapters/adapter_argument.h"

namespace dynamod::plugin {

Async<bool> is_one_machine(Session& session) {
  if (!session.is_connected()) CO_CHECK(co_await session.connect());
  const client::RawCall call{.method = "GET", .target = "/version"};
  CO_TRY(const json::value version, co_await session.client().call(call));
  co_return string_at(version, "gitVersion").ends_with("+dynamod");
}

Async<std::string> source_uri_of(Session& session, std::string argument) {
  std::string uri = cli::uri_of_argument(argument);
  // A mistyped URI may hold a secret, and a plain path does not.
  if (uri == argument && !uri.empty() && uri.find_first_of(":@?") == std::string::npos) {
    co_return session.wrong_usage(
        ui::shell_quote(argument) +
        " does not exist: name an adapter's directory, or a URI such as hf://ORG/NAME");
  }
  if (uri == argument) co_return uri;
  CO_TRY(const bool is_local, co_await is_one_machine(session));
  if (is_local) co_return uri;
  co_return session.wrong_usage(fmt::format(
      "this cluster's workers cannot read {0} from your machine. Upload it with `dynamod push {0} "
      "oci://REGISTRY/NAME`, or write file:///PATH for a directory that they mount",
      ui::shell_quote(argument)));
}

}  // namespace dynamod::plugin
