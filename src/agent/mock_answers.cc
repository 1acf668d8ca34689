// One section for each API.
#include "agent/mock_answers.h"

#include <array>
#include <bit>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/document/json_fields.h"
#include "base/text/hash.h"

namespace dynamod::agent {

namespace {

using inference::Operation;

constexpr std::size_t kEmbeddingSize = 8;

std::string text_of(const MockAnswer& answer) {
  return fmt::to_string(fmt::join(answer.words, ""));
}

bool is_last(const MockAnswer& answer, std::size_t index) {
  return index + 1 == answer.words.size();
}

std::string named_event(std::string_view type, json::object data) {
  data["type"] = type;
  return fmt::format("event: {}\ndata: {}\n\n", type, encode_json(data));
}

// Chat and completions.

json::object completion(const MockAnswer& answer, std::string_view message_field,
                        std::string_view text) {
  json::object choice{{"index", 0}, {"finish_reason", nullptr}};
  json::object result{{"id", answer.id}, {"created", answer.created}, {"model", answer.model}};
  if (answer.operation == Operation::kChat) {
    choice[message_field] = json::object{{"role", "assistant"}, {"content", text}};
    result["object"] = message_field == "delta" ? "chat.completion.chunk" : "chat.completion";
  } else {
    choice["text"] = text;
    result["object"] = "text_completion";
  }
  make_array(result, "choices").push_back(std::move(choice));
  return result;
}

json::object finished_completion(const MockAnswer& answer, std::string_view message_field,
                                 std::string_view text) {
  json::object result = completion(answer, message_field, text);
  result["choices"].at(0).get_object()["finish_reason"] = answer.is_cut ? "length" : "stop";
  const std::size_t count = answer.words.size();
  result["usage"] = json::object{{"prompt_tokens", answer.input_tokens},
                                 {"completion_tokens", count},
                                 {"total_tokens", answer.input_tokens + count}};
  return result;
}

std::string completion_events(const MockAnswer& answer, std::size_t index) {
  std::string events =
      "data: " + encode_json(completion(answer, "delta", answer.words[index])) + "\n\n";
  if (!is_last(answer, index)) return events;
  return events + "data: " + encode_json(finished_completion(answer, "delta", "")) +
         "\n\ndata: [DONE]\n\n";
}

// Messages.

json::object text_block(std::string_view text) {
  return {{"type", "text"}, {"text", text}};
}

const char* stop_reason(const MockAnswer& answer) {
  return answer.is_cut ? "max_tokens" : "end_turn";
}

json::object started_message(const MockAnswer& answer) {
  return {{"id", answer.id},
          {"type", "message"},
          {"role", "assistant"},
          {"model", answer.model},
          {"content", json::array()},
          {"stop_reason", nullptr},
          {"stop_sequence", nullptr},
          {"usage", json::object{{"input_tokens", answer.input_tokens}, {"output_tokens", 0}}}};
}

json::object finished_message(const MockAnswer& answer) {
  json::object message = started_message(answer);
  make_array(message, "content").push_back(text_block(text_of(answer)));
  message["stop_reason"] = stop_reason(answer);
  make_object(message, "usage")["output_tokens"] = answer.words.size();
  return message;
}

std::string message_events(const MockAnswer& answer, std::size_t index) {
  std::string events;
  if (index == 0) {
    events += named_event("message_start", {{"message", started_message(answer)}});
    events += named_event("content_block_start", {{"index", 0}, {"content_block", text_block("")}});
  }
  const json::object delta{{"type", "text_delta"}, {"text", answer.words[index]}};
  events += named_event("content_block_delta", {{"index", 0}, {"delta", delta}});
  if (!is_last(answer, index)) return events;
  const json::object stop{{"stop_reason", stop_reason(answer)}, {"stop_sequence", nullptr}};
  const json::object usage{{"output_tokens", answer.words.size()}};
  events += named_event("content_block_stop", {{"index", 0}});
  events += named_event("message_delta", {{"delta", stop}, {"usage", usage}});
  return events + named_event("message_stop", {});
}

// Responses.

const char* final_status(const MockAnswer& answer) {
  return answer.is_cut ? "incomplete" : "completed";
}

json::object output_text(std::string_view text) {
  return {{"type", "output_text"}, {"text", text}, {"annotations", json::array()}};
}

json::object started_item(const MockAnswer& answer) {
  return {{"id", answer.id + "-0"},
          {"type", "message"},
          {"role", "assistant"},
          {"status", "in_progress"},
          {"content", json::array()}};
}

json::object finished_item(const MockAnswer& answer) {
  json::object item = started_item(answer);
  item["status"] = final_status(answer);
  make_array(item, "content").push_back(output_text(text_of(answer)));
  return item;
}

json::object started_response(const MockAnswer& answer) {
  return {{"id", answer.id},        {"object", "response"},         {"created_at", answer.created},
          {"model", answer.model},  {"status", "in_progress"},      {"output", json::array()},
          {"tools", json::array()}, {"parallel_tool_calls", false}, {"tool_choice", "auto"}};
}

json::object finished_response(const MockAnswer& answer) {
  json::object response = started_response(answer);
  response["status"] = final_status(answer);
  if (answer.is_cut) response["incomplete_details"] = json::object{{"reason", "max_output_tokens"}};
  make_array(response, "output").push_back(finished_item(answer));
  response["usage"] = json::object{
      {"input_tokens", answer.input_tokens},
      {"input_tokens_details", json::object{{"cached_tokens", 0}, {"cache_write_tokens", 0}}},
      {"output_tokens", answer.words.size()},
      {"output_tokens_details", json::object{{"reasoning_tokens", 0}}},
      {"total_tokens", answer.input_tokens + answer.words.size()}};
  return response;
}

std::string response_events(const MockAnswer& answer, std::size_t index) {
  constexpr std::size_t kOpeningEvents = 3;
  std::size_t sequence = index == 0 ? 0 : kOpeningEvents + index;
  std::string events;
  const auto add = [&](std::string_view type, json::object data) {
    data["sequence_number"] = sequence++;
    events += named_event(fmt::format("response.{}", type), std::move(data));
  };
  const auto add_to_part = [&](std::string_view type, json::object data) {
    data["item_id"] = answer.id + "-0";
    data["output_index"] = 0;
    data["content_index"] = 0;
    add(type, std::move(data));
  };
  if (index == 0) {
    add("created", {{"response", started_response(answer)}});
    add("output_item.added", {{"output_index", 0}, {"item", started_item(answer)}});
    add_to_part("content_part.added", {{"part", output_text("")}});
  }
  add_to_part("output_text.delta", {{"delta", answer.words[index]}, {"logprobs", json::array()}});
  if (!is_last(answer, index)) return events;
  add_to_part("output_text.done", {{"text", text_of(answer)}, {"logprobs", json::array()}});
  add_to_part("content_part.done", {{"part", output_text(text_of(answer))}});
  add("output_item.done", {{"output_index", 0}, {"item", finished_item(answer)}});
  add(final_status(answer), {{"response", finished_response(answer)}});
  return events;
}

// Embeddings and counting.

json::value embedding_of(const std::string& seed, std::string_view format) {
  const std::string hash = sha256(seed);
  std::array<float, kEmbeddingSize> vector{};
  for (std::size_t i = 0; i < vector.size(); ++i) {
    vector[i] = static_cast<float>(static_cast<unsigned char>(hash[i]) - 128) / 128;
  }
  if (format != "base64") return json::array(vector.begin(), vector.end());
  const auto bytes = std::bit_cast<std::array<char, sizeof vector>>(vector);
  return json::string(encode_base64({bytes.data(), bytes.size()}));
}

std::size_t count_tokens(const json::value& value) {
  if (const json::object* object = value.if_object()) return count_input_tokens(*object);
  std::size_t count = value.is_number() ? 1 : 0;
  if (const json::array* array = value.if_array()) {
    for (const json::value& element : *array) count += count_tokens(element);
  } else if (const json::string* text = value.if_string()) {
    bool is_in_word = false;
    for (const char c : *text) {
      const bool was_in_word = std::exchange(is_in_word, c != ' ' && c != '\n');
      if (is_in_word && !was_in_word) ++count;
    }
  }
  return count;
}

}  // namespace

json::object whole_answer(const MockAnswer& answer) {
  if (answer.operation == Operation::kMessages) return finished_message(answer);
  if (answer.operation == Operation::kResponses) return finished_response(answer);
  return finished_completion(answer, "message", text_of(answer));
}

std::string events_of_word(const MockAnswer& answer, std::size_t index) {
  if (answer.operation == Operation::kMessages) return message_events(answer, index);
  if (answer.operation == Operation::kResponses) return response_events(answer, index);
  return completion_events(answer, index);
}

json::object embeddings_answer(const json::object& request, std::string_view weights) {
  // A string and a list of token IDs are one input each.
  json::array inputs = array_in(request, "input");
  if (inputs.empty() || inputs.front().is_number()) inputs = json::array(1, request.at("input"));
  json::array data;
  for (const json::value& input : inputs) {
    const json::value embedding = embedding_of(std::string(weights) + encode_json(input),
                                               text_in(request, "encoding_format"));
    data.push_back(
        json::object{{"object", "embedding"}, {"index", data.size()}, {"embedding", embedding}});
  }
  const std::size_t tokens = count_input_tokens(request);
  return {{"object", "list"},
          {"data", std::move(data)},
          {"model", text_in(request, "model")},
          {"mock", weights},
          {"usage", json::object{{"prompt_tokens", tokens}, {"total_tokens", tokens}}}};
}

std::size_t count_input_tokens(const json::object& request) {
  std::size_t count = 0;
  for (const char* name :
       {"messages", "system", "instructions", "input", "prompt", "content", "text"}) {
    if (const json::value* value = value_in(request, name)) count += count_tokens(*value);
  }
  return count;
}

}  // namespace dynamod::agent
