// Any bytes as a base model's index, as a list of its files, as a peer's offer of it, and as the
// messages and annotations about it: no name leaves its directory, and what is read can be written.
#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <ranges>
#include <string_view>

#include "adapter/copies/peer_api.h"
#include "adapter/sources/hf_source.h"
#include "adapter/sources/oci/manifest.h"
#include "adapter/weights/file_choice.h"
#include "adapter/weights/further_files.h"
#include "adapter/weights/shard_index.h"
#include "kinds/model/weights_pin.h"
#include "protocol/weights/assignment.h"
#include "protocol/weights/pod_contract.h"

namespace {

using namespace dynamod;

void check_name(const std::string& name) {
  const std::filesystem::path path = "/cache/" + name;
  DYN_ASSERT(path.lexically_normal().string() == path.string() && path.has_filename());
}

void choose(std::vector<adapter::SourceFile> listed, const std::set<std::string>& shards) {
  for (const adapter::SourceFile& file : adapter::add_further_files(listed, {}))
    check_name(file.name);
  DYN_ASSERT(adapter::summarize_names(listed).size() <= weights::kLeftOutMax);
  const auto chosen = adapter::choose_files(std::move(listed), shards, {"*"});
  for (const adapter::SourceFile& file : chosen.value_or(std::vector<adapter::SourceFile>()))
    check_name(file.name);
}

void read_listings(std::string_view text) {
  adapter::IndexReader reader;
  const bool is_read =
      reader.add(text.substr(0, text.size() / 2)) && reader.add(text.substr(text.size() / 2));
  std::set<std::string> shards;
  if (const auto index = is_read ? reader.finish() : adapter::ShardIndex()) {
    for (const auto& [shard, modules] : *index) check_name(*shards.insert(shard).first);
  }
  std::vector<adapter::SourceFile> lines;
  for (const auto line : std::views::split(text, '\n'))
    lines.push_back({.name = std::string(std::string_view(line))});
  choose(std::move(lines), shards);
  auto hub = adapter::parse_hub_description(text, "", adapter::HubScope::kTree)
                 .value_or(adapter::HubListing{
                     .commit = "", .files = {}, .names = {}, .scope = adapter::HubScope::kTree});
  (void)adapter::add_hub_page(text, hub);
  choose(hub.files, shards);
  if (const auto manifest = adapter::parse_oci_manifest(text))
    choose(adapter::file_layers("fuzz", *manifest).value_or(adapter::Snapshot()).files, shards);
  const auto offer =
      adapter::parse_offer(text, {.kind = adapter::ContentKind::kBaseModel, .file = "config.json"});
  for (const adapter::FileDigest& file : offer.value_or(adapter::FileOffer()).files)
    check_name(file.name);
}

void read_messages(std::string_view text) {
  (void)weights::parse_references(text);
  if (const auto record = kinds::decode_pin_record(text))
    DYN_ASSERT(kinds::decode_pin_record(kinds::encode_pin_record(*record)) == record);
  if (const auto order = weights::parse_order(text))
    DYN_ASSERT(weights::parse_order(weights::encode_order(*order)) == order);
  if (const auto report = weights::parse_report(text)) {
    weights::FileBoard board(report->files.size());
    board.set("peer", report->files);
    DYN_ASSERT(board.assign("own", *report, text.size()).files.size() == report->files.size());
  }
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  read_listings(text);
  read_messages(text);
  return 0;
}
