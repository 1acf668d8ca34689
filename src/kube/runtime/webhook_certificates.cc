// Reading or making the authority, installing it, and renewing the leaf, in that order: a leaf is
// shown only after its authority is trusted.
#include "kube/runtime/webhook_certificates.h"

#include <algorithm>
#include <utility>

#include "base/seconds.h"
#include "base/text/hash.h"
#include "base/text/timestamp.h"
#include "base/with_timeout.h"
#include "kube/documents.h"
#include "kube/runtime/list_schedule.h"
#include "kube/secret.h"

namespace dynamod::runtime {

namespace {

constexpr Duration kRetry = std::chrono::seconds(3);
constexpr double kRenewalJitter = 0.3;
constexpr const char* kAuthorityName = "dynamod-webhook-ca";
// A definition may be 200 kB, so it is not read every minute.
constexpr Duration kDefinitionsInterval = std::chrono::minutes(10);

// X.509 allows no more. Clients check the alternative names, which are complete.
constexpr std::size_t kCommonNameMax = 64;
constexpr Duration kRewatchAfter = std::chrono::minutes(30);
// A watch that the server has not ended by then has lost its connection.
constexpr Duration kRewatchLimit = kRewatchAfter + std::chrono::seconds(10);
// Gathers the events of one `kubectl apply`, and paces a conflict with another writer.
constexpr Duration kChangeDelay = std::chrono::seconds(1);

class DiscardingSink final : public client::ListSink {
 public:
  Result<> take(std::string_view /*item*/) override { return {}; }
  void start_over() override {}
};

// A certificate that is still good at `now`.
std::optional<http::Certificate> usable(const std::string& certificate_pem,
                                        const std::string& key_pem, WallTime now) {
  auto certificate = http::parse_certificate(certificate_pem, key_pem);
  if (!certificate || !certificate->is_authority || now >= certificate->not_after)
    return std::nullopt;
  return *std::move(certificate);
}

}  // namespace

WebhookCertificates::WebhookCertificates(Services services, WebhookCertificateOptions options,
                                         UseLeaf use_leaf)
    : services_(services),
      options_(std::move(options)),
      use_leaf_(std::move(use_leaf)),
      changed_(services.executor),
      expires_(services.metrics.gauge("dynamod_webhook_certificate_expires_seconds",
                                      "When the webhook's certificate expires, as Unix time.")),
      tasks_(services.executor) {}

void WebhookCertificates::start() {
  tasks_.spawn("webhook certificates", run());
  const char* const task = "watch a caBundle";
  tasks_.spawn(task, watch(kube::kValidatingWebhooks, options_.validating));
  if (!options_.mutating.empty())
    tasks_.spawn(task, watch(kube::kMutatingWebhooks, options_.mutating));
  for (const std::string& name : options_.definitions)
    tasks_.spawn(task, watch(kube::kDefinitions, name));
}

Task<> WebhookCertificates::stop() {
  return tasks_.stop();
}

Result<> WebhookCertificates::check() const {
  if (leaf_ && installed_) return {};
  if (last_error_) return std::unexpected(*last_error_);
  return fail(Error::Kind::kUnavailable, "the webhook's certificate is being made");
}

Async<> WebhookCertificates::run() {
  while (true) {
    auto ensured = co_await ensure();
    if (ensured) {
      last_error_.reset();
      const Duration interval = services_.rng.jitter(options_.check_interval, kRenewalJitter);
      const Result<> changed =
          co_await with_timeout(services_.clock, interval, "a change", wait_for_change());
      if (changed) co_await services_.clock.sleep_for(kChangeDelay);
      continue;
    }
    // Another replica was faster: what it wrote is read at once.
    const bool raced = ensured.error().kind == Error::Kind::kConflict ||
                       ensured.error().kind == Error::Kind::kAlreadyExists;
    if (!raced && (!last_error_ || last_error_->message != ensured.error().message)) {
      services_.log.warning("Could not update the webhook certificates; will retry",
                            {{"error", ensured.error().message}});
    }
    last_error_ = std::move(ensured).error();
    const Duration pause = std::max(kRetry, last_error_->retry_after.value_or(Duration::zero()));
    co_await services_.clock.sleep_for(
        services_.rng.jitter(raced ? kRetry / 10 : pause, kRenewalJitter));
  }
}

Async<> WebhookCertificates::wait_for_change() {
  co_await changed_.wait();
  co_return Result<>{};
}

// The roles of older installations do not permit the watch; the periodic check serves those.
Async<> WebhookCertificates::watch(kube::ResourceType type, std::string name) {
  ListSchedule schedule(services_.rng);
  while (true) {
    const Result<> ended = co_await with_timeout(services_.clock, kRewatchLimit, "watch " + name,
                                                 watch_once(type, name, &schedule));
    const bool refused = !ended && (ended.error().kind == Error::Kind::kForbidden ||
                                    ended.error().kind == Error::Kind::kNotFound);
    const Duration pause =
        std::max({services_.rng.jitter(refused ? kDefinitionsInterval : kRetry, kRenewalJitter),
                  schedule.earliest() - services_.clock.now(),
                  ended ? Duration::zero() : ended.error().retry_after.value_or(Duration::zero())});
    co_await services_.clock.sleep_for(pause);
  }
}

// Lists first: Kubernetes 1.34 on an older etcd refuses a watch without a resourceVersion. The
// list counts as a change, because it may hide one.
Async<> WebhookCertificates::watch_once(kube::ResourceType type, std::string name,
                                        ListSchedule* schedule) {
  client::WatchQuery query{.objects = {.field_selector = "metadata.name=" + name},
                           .limit = kRewatchAfter};
  const auto sink = std::make_shared<DiscardingSink>();
  CO_TRY(query.resource_version, co_await services_.client.list(type, query.objects, sink));
  schedule->note_list(services_.clock.now());
  ++changes_;
  changed_.notify();
  CO_TRY(client::WatchStream stream, co_await services_.client.watch(type, query));
  while (true) {
    CO_TRY(const auto event, co_await stream.next());
    if (!event) co_return Result<>{};
    if (event->type == kube::WatchEvent::Type::kBookmark) continue;
    ++changes_;
    changed_.notify();
  }
}

Async<> WebhookCertificates::ensure() {
  CO_TRY(const Authority authority, co_await read_authority());
  const auto installed = co_await install(authority.bundle());
  // The first leaf does not wait for the configuration, which may be installed after us; a renewal
  // under a new authority does, for the old leaf is still trusted.
  const bool issued_by_another = leaf_ && !http::is_issued_by(*leaf_, authority.current);
  const bool due = !leaf_ || issued_by_another || services_.clock.wall() >= leaf_->renew_at();
  if (due && (installed || !issued_by_another)) CO_CHECK(renew_leaf(authority.current));
  co_return installed;
}

Async<WebhookCertificates::Authority> WebhookCertificates::read_authority() {
  auto secret = co_await services_.client.get<kube::Secret>(options_.secret);
  if (!secret && secret.error().kind == Error::Kind::kNotFound) {
    CO_CHECK(co_await create_authority());
    secret = co_await services_.client.get<kube::Secret>(options_.secret);
  }
  if (!secret) co_return std::unexpected(std::move(secret).error());
  const WallTime now = services_.clock.wall();
  const auto value = [&](const char* key) { return kube::secret_value(*secret, key).value_or(""); };
  auto current = usable(value("ca.crt"), value("ca.key"), now);
  if (!current || now >= current->renew_at()) {
    CO_CHECK(co_await replace_authority(secret->metadata.resource_version, current));
    co_return fail(Error::Kind::kConflict,
                   "the CA was rotated");  // and is read like one of another replica
  }
  const auto trusted_until = parse_time(value("previous-ca.until"));
  const bool trusted = trusted_until && now < *trusted_until;
  co_return Authority{*std::move(current), trusted ? value("previous-ca.crt") : std::string()};
}

Async<> WebhookCertificates::create_authority() {
  CO_TRY(const auto authority,
         http::make_authority(kAuthorityName, services_.clock.wall(), options_.authority_lifetime));
  kube::Secret secret;
  secret.metadata.ns = options_.secret.ns;
  secret.metadata.name = options_.secret.name;
  secret.type = "Opaque";
  kube::set_secret_value(secret, "ca.crt", authority.certificate_pem);
  kube::set_secret_value(secret, "ca.key", authority.key_pem);
  const auto created = co_await services_.client.create(std::move(secret));
  if (!created && created.error().kind != Error::Kind::kAlreadyExists)
    co_return std::unexpected(created.error());
  if (created) services_.log.info("Created the webhook CA", {{"secret", options_.secret.text()}});
  co_return Result<>{};
}

Async<> WebhookCertificates::replace_authority(std::string resource_version,
                                               std::optional<http::Certificate> previous) {
  CO_TRY(const auto authority,
         http::make_authority(kAuthorityName, services_.clock.wall(), options_.authority_lifetime));
  json::object data = {{"ca.crt", encode_base64(authority.certificate_pem)},
                       {"ca.key", encode_base64(authority.key_pem)},
                       {"previous-ca.crt", nullptr},
                       {"previous-ca.until", nullptr}};
  if (previous) {
    data["previous-ca.crt"] = encode_base64(previous->certificate_pem);
    data["previous-ca.until"] = encode_base64(format_time(previous->not_after));
  }
  json::value patch = {{"data", std::move(data)}};
  const client::PatchOptions options{.resource_version = std::move(resource_version)};
  CO_CHECK(co_await services_.client.merge_patch(kube::Secret::kType, options_.secret,
                                                 std::move(patch), options));
  services_.log.info("Rotated the webhook CA", {{"secret", options_.secret.text()}});
  co_return Result<>{};
}

Async<> WebhookCertificates::install(std::string bundle) {
  const std::string encoded = encode_base64(bundle);
  CO_CHECK(co_await install_configuration(kube::kValidatingWebhooks, options_.validating, encoded));
  // An installation may do without it, as older ones do: what it adds is convenience.
  Result<> mutating;
  if (!options_.mutating.empty())
    mutating = co_await install_configuration(kube::kMutatingWebhooks, options_.mutating, encoded);
  const bool optional = mutating || mutating.error().kind == Error::Kind::kNotFound ||
                        mutating.error().kind == Error::Kind::kForbidden;
  if (!optional) co_return mutating;
  CO_CHECK(co_await install_definitions(encoded));
  installed_ = true;
  co_return Result<>{};
}

Async<> WebhookCertificates::install_configuration(kube::ResourceType type, std::string name,
                                                   std::string encoded) {
  const kube::ObjectKey key{"", name};
  CO_TRY(const json::value live, co_await services_.client.get(type, key));
  const json::value* webhooks = find_json(live, "webhooks");
  json::array wanted;
  bool differs = false;
  if (webhooks != nullptr && webhooks->is_array()) {
    for (const auto& webhook : webhooks->get_array()) {
      differs = differs || string_at(webhook, "clientConfig.caBundle") != encoded;
      wanted.push_back(
          {{"name", string_at(webhook, "name")}, {"clientConfig", {{"caBundle", encoded}}}});
    }
  }
  if (!differs) co_return Result<>{};
  installed_ = false;
  json::value document = {{"apiVersion", type.api_version()},
                          {"kind", type.kind},
                          {"metadata", {{"name", name}}},
                          {"webhooks", std::move(wanted)}};
  const client::ApplyOptions options{.field_manager = options_.field_manager};
  CO_CHECK(co_await services_.client.apply(type, std::move(document), options));
  services_.log.info("Installed the webhook CA bundle", {{"configuration", name}});
  co_return Result<>{};
}

Async<> WebhookCertificates::install_definitions(std::string encoded) {
  const SteadyTime now = services_.clock.now();
  const std::uint64_t changes = changes_;
  const bool known = defined_ == encoded && defined_changes_ == changes;
  if (known && now - defined_at_ < kDefinitionsInterval) co_return Result<>{};
  for (std::size_t i = 0; i < options_.definitions.size(); ++i)
    CO_CHECK(co_await install_definition(options_.definitions[i], encoded));
  defined_ = std::move(encoded);
  defined_changes_ = changes;
  defined_at_ = now;
  co_return Result<>{};
}

Async<> WebhookCertificates::install_definition(std::string name, std::string encoded) {
  const kube::ObjectKey key{"", name};
  const auto live = co_await services_.client.get(kube::kDefinitions, key);
  if (!live && live.error().kind == Error::Kind::kNotFound) co_return Result<>{};
  if (!live) co_return std::unexpected(live.error());
  // One that does not convert by webhook must not begin to.
  if (string_at(*live, "spec.conversion.strategy") != "Webhook") co_return Result<>{};
  if (string_at(*live, "spec.conversion.webhook.clientConfig.caBundle") == encoded)
    co_return Result<>{};
  json::value document = {
      {"apiVersion", kube::kDefinitions.api_version()},
      {"kind", kube::kDefinitions.kind},
      {"metadata", {{"name", name}}},
      {"spec", {{"conversion", {{"webhook", {{"clientConfig", {{"caBundle", encoded}}}}}}}}}};
  const client::ApplyOptions options{.field_manager = options_.field_manager};
  CO_CHECK(co_await services_.client.apply(kube::kDefinitions, std::move(document), options));
  services_.log.info("Installed the webhook CA bundle", {{"definition", name}});
  co_return Result<>{};
}

Result<> WebhookCertificates::renew_leaf(const http::Certificate& authority) {
  const http::CertificateRequest request{
      .usage = http::CertificateUsage::kServer,
      .common_name = options_.names.empty() ? "" : options_.names.front().substr(0, kCommonNameMax),
      .names = options_.names,
      .lifetime = options_.leaf_lifetime};
  TRY(http::Certificate leaf, http::issue_certificate(authority, request, services_.clock.wall()));
  CHECK_OK(use_leaf_(leaf));
  expires_.set(to_seconds(leaf.not_after.time_since_epoch()));
  services_.log.info("Serving a new webhook certificate",
                     {{"expires", format_time(leaf.not_after)}});
  leaf_ = std::move(leaf);
  return {};
}

}  // namespace dynamod::runtime
