// `kubectl dynamo key create`, `list` and `revoke`.
#include <memory>
#include <utility>

#include <fmt/format.h>

#include "base/text/hash.h"
#include "cli/plugin/commands.h"
#include "cli/plugin/session.h"
#include "kube/selector.h"
#include "ui/keys/key_list.h"
#include "ui/keys/keys_secret.h"

namespace dynamod::plugin {

namespace {

// One run of a command. The session outlives it.
class KeyCommand {
 public:
  KeyCommand(Session& session, Arguments arguments)
      : session_(session), arguments_(std::move(arguments)) {}

  Async<> create() {
    CO_TRY(const std::string key, keys::make_key());
    const keys::NewKey added = requested_key(sha256(key));
    if (const auto tenant = keys::tenant_of(added); !tenant)
      co_return session_.wrong_usage(tenant.error().message);
    const keys::KeysEdit edit = [&added](std::string_view text) { return add_key(text, added); };
    CO_CHECK(co_await change(edit));
    if (Session::print(key + "\n")) {
      Session::note("The key is shown only this once; only its digest is stored.");
      co_await warn_of_names(added.models);
      co_return Result<>();
    }
    co_return fail(Error::Kind::kUnavailable,
                   fmt::format("cannot write the key to standard output, so it is lost; revoke {}",
                               gateway::key_id(added.digest)));
  }

  Async<> list() {
    CO_CHECK(co_await open_store());
    CO_TRY(const std::optional<std::string> text, co_await store_->read());
    if (!text) {
      co_return fail(Error::Kind::kNotFound,
                     store_->name() + " does not exist; `key create` creates it");
    }
    auto file = gateway::parse_keys_file(*text);
    if (!file) co_return std::unexpected(std::move(file).error().within(store_->name()));
    for (const std::string& warning : file->warnings)
      Session::note("Warning: " + store_->name() + ": " + warning);
    if (session_.wants_document()) co_return session_.print_document(keys::key_document(*file));
    if (!file->unnamed.empty() || !file->tenants.empty())
      co_return Session::print(
          keys::key_table(*file, session_.format() == ui::OutputFormat::kWide));
    Session::note(store_->name() + " has no keys.");
    co_return Result<>();
  }

  Async<> revoke() {
    if (arguments_.has("KEY_ID") == arguments_.has("--tenant"))
      co_return session_.wrong_usage("give either KEY_ID or --tenant");
    keys::Revocation revocation{.tenant = arguments_.text("--tenant")};
    if (arguments_.has("KEY_ID")) {
      const auto id = keys::parse_key_id(arguments_.text("KEY_ID"));
      if (!id) co_return session_.wrong_usage(id.error().message);
      revocation.key_id = *id;
    }
    const keys::KeysEdit edit = [&revocation](std::string_view text) {
      return revoke_keys(text, revocation);
    };
    co_return co_await change(edit);
  }

 private:
  [[nodiscard]] keys::NewKey requested_key(std::string digest) const {
    const auto number = [this](const std::string& flag) {
      return static_cast<std::uint64_t>(arguments_.integer(flag));
    };
    keys::NewKey key{.tenant = arguments_.text("TENANT"),
                     .digest = std::move(digest),
                     .models = arguments_.list("--model"),
                     .weight = static_cast<std::uint32_t>(number("--weight")),
                     .limits = {.parallel_requests = number("--parallel-requests"),
                                .requests_per_minute = number("--requests-per-minute"),
                                .tokens_per_minute = number("--tokens-per-minute")},
                     .allows_shared_cache = arguments_.is_on("--allow-shared-cache"),
                     .publish_models = arguments_.list("--publish-model"),
                     .publish_from = arguments_.list("--publish-from")};
    if (arguments_.has("--selector")) key.selector = arguments_.text("--selector");
    // The key is random, so no earlier tenant has had this ID.
    key.tenant_id = gateway::key_id(sha256(key.digest));
    return key;
  }

  // A model may not exist yet, so these are only warnings.
  Task<> warn_of_names(std::vector<std::string> names) {
    for (const std::string& name : names) {
      if (name.contains(','))
        Session::note(fmt::format("Warning: {:?} is one name. For several, repeat --model.", name));
      if (!session_.is_connected() || name.contains('*')) continue;
      const auto model = co_await session_.find_model(name);
      if (model && model->spec.model_name != name)
        Session::note(fmt::format("Warning: clients call {} {:?}, and --model needs that name.",
                                  name, model->spec.model_name));
    }
  }

  Async<> open_store() {
    if (arguments_.has("--file")) {
      if (arguments_.text("--file").empty()) co_return session_.wrong_usage("--file needs a path");
      store_ = keys::make_file_store(session_.files(), arguments_.text("--file"));
      co_return Result<>();
    }
    std::string secret = arguments_.text("--secret");
    if (arguments_.has("--secret") && !kube::is_dns_subdomain(secret))
      co_return session_.wrong_usage("--secret must be the name of a Secret, such as api-keys");
    CO_CHECK(co_await session_.connect());
    const auto found = co_await keys::find_gateway_secrets(&session_.client(), session_.ns());
    if (secret.empty() && !found) {
      const bool is_forbidden = found.error().kind == Error::Kind::kForbidden;
      co_return fail(
          found.error().kind,
          found.error().message +
              (is_forbidden ? "\nWith --secret NAME, this permission is not needed." : ""));
    }
    if (secret.empty()) {
      CO_TRY(secret, keys::only_secret(*found, session_.ns(), session_.commands()));
    }
    if (found && !found->gateways_by_secret.contains(secret)) {
      unused_warning_ = "no gateway in this namespace uses the Secret. " +
                        keys::how_to_require_keys(*found, secret, session_.commands());
    }
    store_ = keys::make_secret_store(session_.client(), {session_.ns(), secret});
    co_return Result<>();
  }

  Async<> change(keys::KeysEdit edit) {
    CO_CHECK(co_await open_store());
    CO_TRY(keys::EditedKeys edited,
           co_await keys::edit_keys(session_.context(), store_.get(), std::move(edit)));
    Session::note(edited.summary);
    Session::note(fmt::format(
        "Wrote {}. It takes effect {}", store_->name(),
        arguments_.has("--file")
            ? "within 2 s, when gateways read it again."
            : "in about a minute: the kubelet updates the mounted file, which gateways read "
              "every 2 s."));
    if (!unused_warning_.empty()) edited.warnings.push_back(unused_warning_);
    for (const std::string& warning : edited.warnings) Session::note("Warning: " + warning);
    co_return Result<>();
  }

  Session& session_;
  Arguments arguments_;
  std::unique_ptr<keys::KeysStore> store_;
  std::string unused_warning_;
};

using Step = Async<> (KeyCommand::*)();

Async<> run_step(std::unique_ptr<KeyCommand> command, Step step) {
  co_return co_await (command.get()->*step)();
}

SessionCommand key_command(SessionCommand command, Step step) {
  command.changes = command.name != "key list";
  command.arguments.push_back(
      {.name = "--secret",
       .help = "the Secret with the keys; default: the one that the namespace's gateways use",
       .completes = Completes::kSecrets});
  command.arguments.push_back({.name = "--file",
                               .help = "a keys file instead of a Secret; needs no cluster",
                               .completes = Completes::kFiles,
                               .refused = "--secret"});
  command.connects = Connects::kItself;
  command.run = [step](Session& session, Arguments arguments) {
    return run_step(std::make_unique<KeyCommand>(session, std::move(arguments)), step);
  };
  return command;
}

Argument count_argument(std::string name, std::string help,
                        std::uint64_t maximum = gateway::kTenantLimitMax) {
  return {.name = std::move(name),
          .help = std::move(help),
          .type = ValueType::kInteger,
          .minimum = 1,
          .maximum = static_cast<std::int64_t>(maximum)};
}

std::vector<Argument> create_arguments() {
  return {
      {.name = "TENANT",
       .help = "whose key it is; an existing tenant gets a further key, with the same settings",
       .required = true},
      {.name = "--model",
       .help = "a model that it may use, or a pattern with *; may be repeated; default: all, "
               "unless another tenant is restricted",
       .repeats = cli::Repeats::kEachFlag},
      {.name = "--selector", .help = "a label selector of DynamoModels that it may use"},
      count_argument("--weight", "its share of busy workers, relative to others; default: 1",
                     gateway::kTenantWeightMax),
      count_argument("--parallel-requests", "the most requests at a time, in each gateway replica"),
      count_argument("--requests-per-minute",
                     "the most requests a minute, in each gateway replica"),
      count_argument("--tokens-per-minute",
                     "the most input and output tokens a minute, in each gateway replica"),
      {.name = "--allow-shared-cache",
       .help = "also let it use paths on which the engine shares its prefix cache between tenants",
       .type = ValueType::kSwitch},
      {.name = "--publish-model",
       .help = "a name under which it may publish, or a pattern with *; may be repeated",
       .repeats = cli::Repeats::kEachFlag},
      {.name = "--publish-from",
       .help = "a directory or URI prefix from which it may publish; may be repeated",
       .repeats = cli::Repeats::kEachFlag}};
}

}  // namespace

std::vector<SessionCommand> key_commands() {
  return {{.name = "key", .help = "create, list and revoke the API keys of a gateway's tenants"},
          key_command({.name = "key create",
                       .help = "create a key for a tenant, and print it once",
                       .arguments = create_arguments(),
                       .examples = {"key create acme --model 'acme/*' --requests-per-minute 600",
                                    "key create acme --file keys.yaml"}},
                      &KeyCommand::create),
          key_command({.name = "key list",
                       .help = "list tenants, their settings and the IDs of their keys",
                       .outputs = {"json", "yaml", "wide"}},
                      &KeyCommand::list),
          key_command({.name = "key revoke",
                       .help = "remove a key, or all keys of a tenant",
                       .arguments = {{.name = "KEY_ID", .help = "as `key list` shows it"},
                                     {.name = "--tenant",
                                      .help = "revoke all keys of this tenant; its settings stay"}},
                       .examples = {"key revoke 3f2a9c1b7d4e", "key revoke --tenant acme"}},
                      &KeyCommand::revoke)};
}

}  // namespace dynamod::plugin
