using System.Buffers;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using ShardedKv.Core.Keys;
using ShardedKv.Http.Recoveries;

namespace ShardedKv.Http.Json;

/// <summary>Writes the contract's JSON documents, and reads those in responses.</summary>
/// <remarks>A request is read by a <see cref="DocumentReader{T}"/>, which can say what is wrong with it.</remarks>
internal static class ContractJson
{
    public static ContractJsonContext Types => ContractJsonContext.Default;

    /// <summary>A request's body.</summary>
    public static byte[] Write<T>(T document, JsonTypeInfo<T> type) =>
        JsonSerializer.SerializeToUtf8Bytes(document, type);

    /// <summary>Appends a document of a response to <paramref name="text"/>.</summary>
    public static void Append<T>(IBufferWriter<byte> text, T document, JsonTypeInfo<T> type)
    {
        using var json = new Utf8JsonWriter(text, ReadableJson.WriterOptions);
        JsonSerializer.Serialize(json, document, type);
    }

    /// <summary>A response's body, with a line break at its end.</summary>
    public static ReadOnlyMemory<byte> Line<T>(T document, JsonTypeInfo<T> type)
    {
        var text = new ArrayBufferWriter<byte>(256);
        Append(text, document, type);
        text.Write("\n"u8);
        return ReadableJson.SafeInPages(text.WrittenMemory);
    }

    /// <param name="convert">Returns null or throws a <see cref="FormatException"/> for an invalid document.</param>
    /// <returns>Null if the text is not a valid document of this type.</returns>
    public static TResult? TryRead<T, TResult>(
        ReadOnlyMemory<byte> text, JsonTypeInfo<T> type, Func<T, TResult?> convert)
        where TResult : class
    {
        try
        {
            return JsonSerializer.Deserialize(text.Span, type) is { } document ? convert(document) : null;
        }
        catch (Exception failure) when (IsInvalid(failure))
        {
            return null;
        }
    }

    /// <summary>True for the exceptions that reading an invalid document can throw.</summary>
    public static bool IsInvalid(Exception failure) => failure is JsonException or FormatException
        or InvalidOperationException or KeyBoundsException or ArgumentOutOfRangeException;

    /// <summary>A TTL in whole milliseconds. It is rounded up, so that nothing expires early.</summary>
    public static long? MillisecondsOf(TimeSpan? time) =>
        time is { } given ? (long)Math.Ceiling(given.TotalMilliseconds) : null;
}

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
    RespectNullableAnnotations = true,
    GenerationMode = JsonSourceGenerationMode.Metadata)]
[JsonSerializable(typeof(ErrorDocument))]
[JsonSerializable(typeof(ListingDocument))]
[JsonSerializable(typeof(ChangesDocument))]
[JsonSerializable(typeof(ReplyDocument))]
[JsonSerializable(typeof(KeyDocument[]))]
[JsonSerializable(typeof(PutDocument[]))]
[JsonSerializable(typeof(TransactionDocument))]
[JsonSerializable(typeof(TransactionAnswerDocument))]
[JsonSerializable(typeof(KeyRangeDocument))]
[JsonSerializable(typeof(RangeDeletedDocument))]
[JsonSerializable(typeof(EntityCallDocument))]
[JsonSerializable(typeof(EntityAnswerDocument))]
[JsonSerializable(typeof(LookupDocument))]
[JsonSerializable(typeof(LockRequestDocument))]
[JsonSerializable(typeof(LockAnswerDocument))]
[JsonSerializable(typeof(BreakLockDocument))]
[JsonSerializable(typeof(LocksDocument))]
[JsonSerializable(typeof(KeySizesDocument))]
[JsonSerializable(typeof(KeyInfoDocument))]
[JsonSerializable(typeof(HotKeysDocument))]
[JsonSerializable(typeof(SettingsDocument))]
[JsonSerializable(typeof(BackupsDocument))]
[JsonSerializable(typeof(RestorePointDocument))]
[JsonSerializable(typeof(PersistenceIdsDocument))]
[JsonSerializable(typeof(ProjectionsDocument))]
[JsonSerializable(typeof(ReminderQueuesDocument))]
[JsonSerializable(typeof(EventsDocument))]
[JsonSerializable(typeof(SnapshotsDocument))]
[JsonSerializable(typeof(ProjectionDetailDocument))]
[JsonSerializable(typeof(ReminderDetailDocument))]
[JsonSerializable(typeof(DataDocument))]
[JsonSerializable(typeof(ValuesDocument))]
[JsonSerializable(typeof(RepairDocument))]
[JsonSerializable(typeof(JoinDocument))]
[JsonSerializable(typeof(LeaveDocument))]
[JsonSerializable(typeof(MoveDocument))]
[JsonSerializable(typeof(DrainDocument))]
[JsonSerializable(typeof(CancelDocument))]
[JsonSerializable(typeof(CutDocument))]
[JsonSerializable(typeof(OriginDocument))]
[JsonSerializable(typeof(FeatureLevelDocument))]
[JsonSerializable(typeof(KeepDocument))]
[JsonSerializable(typeof(RecoveryPlanDocument))]
[JsonSerializable(typeof(RestoredDocument))]
[JsonSerializable(typeof(LoginDocument))]
[JsonSerializable(typeof(LoginAnswerDocument))]
[JsonSerializable(typeof(PasswordChangeDocument))]
[JsonSerializable(typeof(CallerDocument))]
[JsonSerializable(typeof(NodeAddressesDocument))]
[JsonSerializable(typeof(AccessDocument))]
[JsonSerializable(typeof(UserChangeDocument))]
[JsonSerializable(typeof(RoleChangeDocument))]
[JsonSerializable(typeof(NameDocument))]
[JsonSerializable(typeof(ApiTokenRequestDocument))]
[JsonSerializable(typeof(ApiTokenIdDocument))]
[JsonSerializable(typeof(AccessChangedDocument))]
[JsonSerializable(typeof(SavedAccessDocument))]
[JsonSerializable(typeof(AccessRestoreDocument))]
[JsonSerializable(typeof(AccessRestoredDocument))]
internal sealed partial class ContractJsonContext : JsonSerializerContext;
