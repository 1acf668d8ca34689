// One GET that asks for a Table.
#include "ui/tables.h"

#include <utility>

#include "ui/table_text.h"

namespace dynamod::cli {

namespace {

constexpr Duration kLimit = std::chrono::seconds(10);
constexpr std::size_t kTableMax = std::size_t{16} << 20;  // some 10,000 rows with their metadata

}  // namespace

Async<std::string> get_table(http::Transport& transport, client::ClusterAccess access,
                             kube::ResourceType type, std::string ns) {
  const std::string what = "get " + type.resource_name();
  CO_TRY(const std::string authorization, co_await access.credentials->authorization());
  http::Request request{.target = type.collection_path(ns)};
  request.headers.set("Accept", "application/json;as=Table;v=v1;g=meta.k8s.io");
  if (!authorization.empty()) request.headers.set("Authorization", authorization);
  const http::SendOptions options{.deadline = kLimit, .response_bytes_max = kTableMax};
  auto response = co_await transport.send(access.server, std::move(request), options);
  if (!response) co_return std::unexpected(std::move(response).error().within(what));
  if (response->status == 404) co_return std::string();
  auto text = co_await http::read_all(std::move(response->body), kTableMax);
  if (!text) co_return std::unexpected(std::move(text).error().within(what));
  if (response->status != 200)
    co_return fail(Error::Kind::kUnavailable,
                   what + ": the API server answered " + std::to_string(response->status));
  CO_TRY(const json::value table, decode_json(*text, {.size_bytes_max = kTableMax}));
  if (!table.is_object()) co_return fail(Error::Kind::kInternal, what + ": the answer is no table");
  co_return table_text(table.as_object());
}

}  // namespace dynamod::cli
