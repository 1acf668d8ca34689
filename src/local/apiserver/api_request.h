// One request for a resource on its way through the pipeline, and the answer to it.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "http/message.h"
#include "local/apiserver/body.h"
#include "local/apiserver/core.h"
#include "local/apiserver/media_type.h"
#include "local/apiserver/options.h"
#include "local/apiserver/refusal.h"
#include "local/apiserver/registry/strategy.h"
#include "local/apiserver/route.h"

namespace dynamod::apiserver {

struct ApiRequest {
  Route route = {};
  QueryItems query = {};
  std::string method = {};
  std::string content_type = {};
  std::string user_agent = {};
  std::string body = {};
  std::shared_ptr<const Study> study = {};  // of a large body
  http::Headers headers = {};               // all of them
  ResourcePtr resource = {};
  Caller caller = {};
  Rendering rendering = {};
  WallTime now = {};
  std::vector<std::string> warnings = {};  // sent as Warning headers
  // Whether the caller has the right to create, for updates and applies that do. None: he has.
  std::function<Outcome<>()> may_create = {};

  [[nodiscard]] kube::ObjectKey key() const { return {std::string(route.object_ns()), route.name}; }

  // A write of /scale is one of the object itself.
  [[nodiscard]] WriteContext context(bool dry_run) const {
    return {.resource = *resource,
            .caller = caller,
            .now = now,
            .subresource = route.subresource == "scale" ? "" : std::string_view(route.subresource),
            .dry_run = dry_run,
            .study = study.get()};
  }

  // What its body may be.
  [[nodiscard]] BodyRules body_rules() const {
    const bool builtin = resource->origin == Origin::kBuiltin;
    const Subresource* sub = resource->subresource(route.subresource);
    return {.protobuf = builtin ? ProtobufBody::kAccepted : ProtobufBody::kRefused,
            .kind = sub ? sub->kind : resource->kind};
  }
};

// Shared by the steps of one request; only one of them runs at a time.
using RequestPtr = std::shared_ptr<ApiRequest>;

struct Reply {
  int status = 200;
  std::string content_type = std::string(kJsonType);
  std::string text = {};
  std::unique_ptr<http::Body> stream = {};  // instead of text
  std::vector<std::pair<std::string, std::string>> headers = {};
  std::unique_ptr<http::Response> whole = {};  // instead of all of this
};

using HandlerTask = Task<Outcome<Reply>>;

}  // namespace dynamod::apiserver
