using System.Text.Json;
using System.Text.Json.Serialization;
using ShardedKv.Engine.Meta;
using ShardedKv.Raft.Memberships;

namespace ShardedKv.Engine.Recoveries;

/// <summary>Encodes and decodes the messages that nodes exchange during a recovery, as JSON. They are never
/// stored.</summary>
internal static class SurveyCodec
{
    public static byte[] Encode(NodeSurvey survey) =>
        JsonSerializer.SerializeToUtf8Bytes(survey, SurveyJson.Default.NodeSurvey);

    public static NodeSurvey DecodeSurvey(ReadOnlyMemory<byte> bytes) =>
        JsonSerializer.Deserialize(bytes.Span, SurveyJson.Default.NodeSurvey)!;

    public static byte[] Encode(RecoveryOrders orders) =>
        JsonSerializer.SerializeToUtf8Bytes(orders, SurveyJson.Default.RecoveryOrders);

    public static RecoveryOrders DecodeOrders(ReadOnlyMemory<byte> bytes) =>
        JsonSerializer.Deserialize(bytes.Span, SurveyJson.Default.RecoveryOrders)!;

    internal sealed class MembershipConverter : JsonConverter<Membership>
    {
        public override Membership Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            MembershipCodec.Decode(reader.GetBytesFromBase64());

        public override void Write(Utf8JsonWriter writer, Membership value, JsonSerializerOptions options) =>
            writer.WriteBase64StringValue(MembershipCodec.Encode(value));
    }

    internal sealed class StateConverter : JsonConverter<MetaState>
    {
        public override MetaState Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            MetaStateCodec.Decode(reader.GetBytesFromBase64());

        public override void Write(Utf8JsonWriter writer, MetaState value, JsonSerializerOptions options) =>
            writer.WriteBase64StringValue(MetaStateCodec.Encode(value));
    }
}

/// <summary>The source-generated JSON metadata for <see cref="SurveyCodec"/>.</summary>
[JsonSourceGenerationOptions(
    Converters = [typeof(SurveyCodec.MembershipConverter), typeof(SurveyCodec.StateConverter)],
    IgnoreReadOnlyProperties = true,
    GenerationMode = JsonSourceGenerationMode.Metadata)]
[JsonSerializable(typeof(NodeSurvey))]
[JsonSerializable(typeof(RecoveryOrders))]
internal sealed partial class SurveyJson : JsonSerializerContext;
