// The SDKs of OpenAI and Anthropic state their timeouts in the x-stainless headers.
#include "protocol/inference/client_id.h"

#include <cstddef>
#include <functional>
#include <initializer_list>

#include <boost/container_hash/hash.hpp>

namespace dynamod::inference {

std::uint64_t identify_client(const http::Request& request, std::string_view model,
                              bool is_stream) {
  const auto header = [&](std::string_view name) {
    return request.headers.find(name).value_or("");
  };
  const std::string_view address =
      std::string_view(request.peer).substr(0, request.peer.rfind(':'));
  std::size_t id = is_stream ? 1 : 0;
  for (const std::string_view part : {address, header("user-agent"), header("x-stainless-timeout"),
                                      header("x-stainless-read-timeout"), request.path(), model})
    boost::hash_combine(id, std::hash<std::string_view>()(part));
  return id;
}

}  // namespace dynamod::inference
