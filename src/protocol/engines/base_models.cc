// One list for each engine, sorted by name.
#include "protocol/engines/base_models.h"

#include <array>
#include <span>
#include <string_view>

#include "protocol/engines/engine_traits.h"
#include "protocol/engines/engine_version.h"
#include "protocol/engines/rule_scope.h"

namespace dynamod::engines {

namespace {

constexpr LaterVersions kSupportLora = LaterVersions::kSupportLora;

constexpr Versions since_minor(unsigned since) {
  return {.since = {0, since}};
}

constexpr Versions between_minors(unsigned since, unsigned before) {
  return {.since = {0, since}, .before = EngineVersion{0, before}};
}

constexpr Versions before_minor(unsigned before) {
  return between_minors(0, before);
}

constexpr auto kVllmClassesWithoutLora = std::to_array<ClassWithoutLora>({
    {"Alpamayo2Edge", since_minor(36)},
    {"ArcticForCausalLM", before_minor(29)},
    {"AriaForConditionalGeneration", before_minor(34), kSupportLora},
    {"AyaVisionForConditionalGeneration", before_minor(25)},
    {"BailingMoeV2_5ForCausalLM", since_minor(17)},
    {"BailingMoeV3ForCausalLM", since_minor(28)},
    {"BailingMoeV3VLForConditionalGeneration", since_minor(30)},
    {"BeamForCausalLM", between_minors(33, 36), kSupportLora},
    {"BeeForConditionalGeneration"},
    {"BertForMaskedLM", since_minor(26)},
    {"BertForSequenceClassification", before_minor(33), kSupportLora},
    {"BertForTokenClassification", before_minor(33), kSupportLora},
    {"BertModel", before_minor(32), kSupportLora},
    {"BertSpladeSparseEmbeddingModel", before_minor(32), kSupportLora},
    {"BgeM3EmbeddingModel", between_minors(15, 32), kSupportLora},
    {"BloomForCausalLM"},
    {"CLIPModel"},
    {"CanaryForConditionalGeneration", since_minor(34)},
    {"ChameleonForConditionalGeneration", before_minor(29)},
    {"Cohere2MoeForCausalLM", since_minor(21)},
    {"Cohere2VisionForConditionalGeneration"},
    {"CohereAsrForConditionalGeneration", since_minor(19)},
    {"CohereAsrV2ForConditionalGeneration", since_minor(36)},
    {"ColBERTJinaRobertaModel", since_minor(17)},
    {"ColBERTLfm2Model", since_minor(19)},
    {"ColBERTModernBertModel", since_minor(17)},
    {"ColModernVBertForRetrieval", since_minor(17)},
    {"ColUltraVBertForRetrieval", since_minor(33)},
    {"Cosmos3EdgeForConditionalGeneration", since_minor(26)},
    {"D3ForSequenceClassification", since_minor(33)},
    {"DbrxForCausalLM", before_minor(35)},
    {"DeepseekV41ForCausalLM", between_minors(30, 34), kSupportLora},
    {"DeepseekV4ForCausalLM", between_minors(20, 29), kSupportLora},
    {"DeepseekVLV2ForCausalLM"},
    {"DiffusionGemmaForBlockDiffusion", since_minor(24)},
    {"DomynEdgeForCausalLM", since_minor(33)},
    {"DoryForCausalLM", since_minor(33)},
    {"Dots3NoteForCausalLM", since_minor(28)},
    {"EmbeddingGemma2Model", since_minor(32)},
    {"ErgoForCausalLM", since_minor(36)},
    {"ErnieForSequenceClassification", between_minors(18, 24)},
    {"ErnieForTokenClassification", between_minors(18, 24)},
    {"ErnieModel", between_minors(18, 24)},
    {"FalconForCausalLM"},
    {"FalconMambaForCausalLM", before_minor(35)},
    {"FireRedASR2ForConditionalGeneration", since_minor(17)},
    {"FireRedLIDForConditionalGeneration", between_minors(20, 29)},
    {"FlintForCausalLM", since_minor(33)},
    {"FunASRForConditionalGeneration", since_minor(17)},
    {"FunAudioChatForConditionalGeneration", since_minor(16)},
    {"FuyuForCausalLM", before_minor(26)},
    {"GPT2ForSequenceClassification"},
    {"GPT2LMHeadModel"},
    {"GPTJForCausalLM", before_minor(35), kSupportLora},
    {"GPTNeoXForCausalLM", before_minor(32), kSupportLora},
    {"Gemma3TextModel"},
    {"Gemma3nForCausalLM"},
    {"Gemma3nForConditionalGeneration"},
    {"Gemma4ForConditionalGeneration", between_minors(19, 20), kSupportLora},
    {"Glm5NextForCausalLM", since_minor(30)},
    {"GteModel", before_minor(35), kSupportLora},
    {"GteNewForSequenceClassification", before_minor(35), kSupportLora},
    {"GteNewModel", before_minor(35), kSupportLora},
    {"HCXVisionForCausalLM", before_minor(29)},
    {"HCXVisionV2ForCausalLM", since_minor(18)},
    {"HF_ColBERT", between_minors(16, 32), kSupportLora},
    {"HYV4FlashForCausalLM", since_minor(35)},
    {"HYV4FlashVLForConditionalGeneration", since_minor(35)},
    {"HYV4VLForConditionalGeneration", since_minor(35)},
    {"HfMoondream", since_minor(21)},
    {"HrmTextForCausalLM", since_minor(24)},
    {"HybridAsrForConditionalGeneration", since_minor(36)},
    {"IQuestLoopCoderForCausalLM"},
    {"JAISLMHeadModel", before_minor(23)},
    {"JinaForRanking", since_minor(20)},
    {"KananaVDecideModel", since_minor(36)},
    {"KananaVForConditionalGeneration"},
    {"KimiK25ForConditionalGeneration", between_minors(15, 36), kSupportLora},
    {"KimiK31ForConditionalGeneration", since_minor(34)},
    {"KimiK3ForConditionalGeneration", since_minor(27)},
    {"KimiLinearForCausalLM"},
    {"KimiVLForConditionalGeneration"},
    {"Lfm2BidirectionalModel", since_minor(33)},
    {"Lfm3AudioForConditionalGeneration", since_minor(34)},
    {"Lfm3OmniForConditionalGeneration", between_minors(35, 36), kSupportLora},
    {"Lfm3VlForConditionalGeneration", between_minors(34, 36), kSupportLora},
    {"LlamaBidirectionalForSequenceClassification", since_minor(30)},
    {"LlamaBidirectionalModel", since_minor(30)},
    {"LlavaNextForConditionalGeneration", before_minor(29), kSupportLora},
    {"LlavaNextVideoForConditionalGeneration", before_minor(26), kSupportLora},
    {"LlavaOnevision2ForConditionalGeneration", since_minor(25)},
    {"LlavaOnevisionForConditionalGeneration"},
    {"MPTForCausalLM", before_minor(29)},
    {"Mamba2ForCausalLM"},
    {"MambaForCausalLM", before_minor(35)},
    {"MiDashengLMModel"},
    {"MiMoV2FlashForCausalLM"},
    {"MiMoV2ForCausalLM", since_minor(21)},
    {"MiMoV2OmniForCausalLM", since_minor(21)},
    {"MingV3ASRForConditionalGeneration", since_minor(34)},
    {"MiniCPMV4_6ForConditionalGeneration", between_minors(22, 25), kSupportLora},
    {"MiniMaxForCausalLM", before_minor(24)},
    {"MiniMaxM1ForCausalLM", before_minor(24)},
    {"MiniMaxM2ForCausalLM", before_minor(15), kSupportLora},
    {"MiniMaxM3SparseForCausalLM", since_minor(24)},
    {"MiniMaxM3SparseForConditionalGeneration", since_minor(24)},
    {"MiniMaxText01ForCausalLM", before_minor(24)},
    {"MiniMaxVL01ForConditionalGeneration", before_minor(24)},
    {"MistralLarge4ForCausalLM", since_minor(34)},
    {"ModernBertForSequenceClassification"},
    {"ModernBertForTokenClassification"},
    {"ModernBertModel", before_minor(31), kSupportLora},
    {"ModernVBertModel", since_minor(33)},
    {"Moondream3ForCausalLM", since_minor(21)},
    {"MoonshotKimiaForCausalLM", since_minor(18)},
    {"MossTranscribeDiarizeForConditionalGeneration", since_minor(25)},
    {"MptForCausalLM", before_minor(29)},
    {"Nemotron3_5TranscribeForConditionalGeneration", since_minor(34)},
    {"Nemotron4ForConditionalGeneration", since_minor(35)},
    {"NemotronH_Nano_Omni_Reasoning_V3", between_minors(20, 31), kSupportLora},
    {"NemotronH_Nano_VL_V2", before_minor(31), kSupportLora},
    {"NemotronH_Omni_Reasoning_V3", between_minors(29, 31), kSupportLora},
    {"NemotronH_Super_Omni_Reasoning_V3", between_minors(20, 31), kSupportLora},
    {"NemotronLabsDiffusionForCausalLM", since_minor(35)},
    {"NemotronLabsDiffusionModel", since_minor(35)},
    {"NemotronParseForConditionalGeneration"},
    {"NomicBertModel", before_minor(36), kSupportLora},
    {"OpenAIPrivacyFilterForTokenClassification", since_minor(25)},
    {"OpenVLAForActionPrediction", since_minor(22)},
    {"OrionForCausalLM"},
    {"Ovis"},
    {"Ovis2_5"},
    {"Ovis2_6ForCausalLM", since_minor(17)},
    {"Ovis2_6_MoeForCausalLM", since_minor(17)},
    {"PaddleOCRVLForConditionalGeneration", before_minor(36), kSupportLora},
    {"PersimmonForCausalLM", before_minor(26)},
    {"Phi3VForCausalLM"},
    {"Phi4ForCausalLMV", since_minor(20)},
    {"PrithviGeoSpatialMAE", before_minor(29)},
    {"Qwen2AudioForConditionalGeneration"},
    {"Qwen3ASRForConditionalGeneration", between_minors(16, 20), kSupportLora},
    {"Qwen3ASRForcedAlignerForTokenClassification", between_minors(19, 20), kSupportLora},
    {"Qwen3ASRRealtimeGeneration", between_minors(17, 20), kSupportLora},
    {"Qwen3OmniMoeForConditionalGeneration", before_minor(29), kSupportLora},
    {"RForConditionalGeneration"},
    {"RWForCausalLM", before_minor(29)},
    {"RadioMBartPrefixForCausalLM", since_minor(33)},
    {"RicursiveForCausalLM", since_minor(34)},
    {"RobertaForMaskedLM", before_minor(32), kSupportLora},
    {"RobertaForSequenceClassification", before_minor(31), kSupportLora},
    {"RobertaForTokenClassification", since_minor(26)},
    {"RobertaModel", before_minor(32), kSupportLora},
    {"ShieldGemma2ForImageClassification", since_minor(35)},
    {"Siglip2Model", since_minor(36)},
    {"SiglipModel"},
    {"SkyworkR1VChatModel"},
    {"StableLMEpochForCausalLM", before_minor(29)},
    {"StableLmForCausalLM", before_minor(34), kSupportLora},
    {"Starcoder2ForCausalLM", before_minor(25), kSupportLora},
    {"Step1ForCausalLM", since_minor(15)},
    {"Step3TextForCausalLM"},
    {"Step3VLForConditionalGeneration"},
    {"Step3p5ForCausalLM", since_minor(16)},
    {"Step3p7ForConditionalGeneration", since_minor(23)},
    {"StepVLForConditionalGeneration", since_minor(15)},
    {"TarsierForConditionalGeneration", before_minor(25)},
    {"Terratorch"},
    {"UltraVBertModel", since_minor(34)},
    {"VoyageQwen3BidirectionalEmbedModel", between_minors(16, 31), kSupportLora},
    {"WhisperForConditionalGeneration", before_minor(18), kSupportLora},
    {"XLMRobertaForSequenceClassification", before_minor(31), kSupportLora},
    {"XLMRobertaForTokenClassification", since_minor(26)},
    {"XLMRobertaModel", before_minor(32), kSupportLora},
    {"Zamba2ForCausalLM"},
    {"ZayaForCausalLM", since_minor(34)},
});

constexpr auto kSglangClassesWithoutLora = std::to_array<ClassWithoutLora>({
    {"BertModel", {.before = EngineVersion{1, 0}}, kSupportLora},
    {"Gemma3ForCausalLM"},
    {"Gemma4ForCausalLM"},
    {"Gemma4ForConditionalGeneration"},
    {"Idefics3ForConditionalGeneration"},
    {"Lfm2VlForConditionalGeneration"},
    {"Llama4ForCausalLM", {.before = EngineVersion{1, 0}}, kSupportLora},
    {"Llama4ForConditionalGeneration"},
    {"LlavaNextForConditionalGeneration"},
    {"LlavaNextVideoForConditionalGeneration"},
    {"Mistral3ForConditionalGeneration"},
    {"PaliGemmaForConditionalGeneration"},
    {"Qwen3NextForCausalLM"},
    {"Qwen3_5ForCausalLM"},
    {"Qwen3_5MoeForCausalLM"},
    {"SmolVLMForConditionalGeneration"},
    {"XLMRobertaModel"},
});

}  // namespace

std::span<const ClassWithoutLora> classes_without_lora(EngineKind engine) {
  if (engine == EngineKind::kVllm) return kVllmClassesWithoutLora;
  if (engine == EngineKind::kSglang) return kSglangClassesWithoutLora;
  return {};
}

const ClassWithoutLora* find_class_without_lora(EngineKind engine, EngineVersion version,
                                                std::string_view name) {
  for (const ClassWithoutLora& row : classes_without_lora(engine)) {
    if (row.name == name && row.versions.contains(version)) return &row;
  }
  return nullptr;
}

}  // namespace dynamod::engines
