// The table of routes.
#include "protocol/inference/routes.h"

#include <algorithm>
#include <array>

namespace dynamod::inference {

namespace {

constexpr std::array kRoutes = {
    Route{"/v1/chat/completions", Operation::kChat},
    Route{"/v1/completions", Operation::kCompletions},
    Route{"/v1/embeddings", Operation::kEmbeddings},
    Route{"/v1/responses", Operation::kResponses},
    Route{"/v1/messages", Operation::kMessages, Api::kAnthropic},
    Route{"/v1/messages/count_tokens", Operation::kCountTokens, Api::kAnthropic},
    Route{"/v1/rerank", Operation::kRerank},
    Route{"/v1/score", Operation::kScore},
    Route{"/pooling", Operation::kPooling},
    Route{"/classify", Operation::kClassify},
    Route{"/tokenize", Operation::kTokenize},
    Route{"/detokenize", Operation::kDetokenize},
    Route{"/v1/audio/transcriptions", Operation::kTranscriptions, Api::kOpenAi,
          BodyFormat::kMultipart},
    Route{"/v1/audio/translations", Operation::kTranslations, Api::kOpenAi, BodyFormat::kMultipart},
};

}  // namespace

std::span<const Route> routes() {
  return kRoutes;
}

const Route* find_route(std::string_view path) {
  const auto found = std::ranges::find(kRoutes, path, &Route::path);
  return found == kRoutes.end() ? nullptr : &*found;
}

}  // namespace dynamod::inference
