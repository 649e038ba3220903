using ShardedKv.Core.Keys;
using ShardedKv.Core.Meta;
using ShardedKv.Core.Operations;
using static ShardedKv.Core.Requests.QuotedText;

namespace ShardedKv.Node.Http.Problems;

/// <summary>What can be wrong with a request to the controller, and what it answers when it does not do what is asked.</summary>
internal static class ControllerProblems
{
    private static readonly TimeSpan ElectionTime = TimeSpan.FromSeconds(1);

    public static Problem MalformedNumber { get; } = new(
        400, "malformed-number", "Invalid configuration number",
        "number must be a configuration number, 0 or higher. Omit it to get the latest configuration.");

    public static Problem UnknownRead { get; } = new(
        400, "unknown-read", "Unknown read tier", "On this path, read must be linearizable or eventual.");

    public static Problem OtherBody { get; } = new(
        422, "idempotency-key-reused", "The Idempotency-Key was used for a different request",
        "This Idempotency-Key was already used for a different operation. Use a new key for each operation.");

    public static Problem NoSuchOperation { get; } = new(
        404, "no-such-operation", "No such operation",
        "The operation was never submitted, or its record has been removed. "
        + $"The cluster keeps the last {ClusterRecord.FinishedMax} finished operations.");

    public static Problem BodyTooLong(int bytesMax) => new(
        413, "body-too-large", "The body is too large", $"The body of an operation must not exceed {bytesMax} bytes.")
    { Close = true };

    public static Problem Malformed(string detail) => new(400, "malformed", "Invalid request", detail);

    public static Problem UnknownParameter(string path, string name, string taken) => new(
        400, "unknown-parameter", "Unknown query parameter",
        $"'{Excerpt(name)}' is not a valid parameter; /v1/controller/{path} takes {taken}.");

    public static Problem NotPublished(ConfigNumber number, ConfigNumber last) => new(
        404, "no-such-configuration", "No such configuration",
        $"Configuration {number.Value} does not exist; the latest is {last.Value}.");

    /// <summary>The weaker read is the way out for a caller that cannot wait.</summary>
    public static Problem NotConfirmed(string reason) => new(
        503, "not-confirmed", "Not confirmed",
        $"{Sentence(reason)} Retry, or use read=eventual to get this node's local copy, which may be stale.")
    { RetryAfter = ElectionTime };

    public static Problem Refused(string reason) => new(409, "refused", "Refused", Sentence(Excerpt(reason, MessageCharactersMax)));

    public static Problem NotKnownTaken(RequestId id, string reason) => new(
        503, "not-known-taken", "The operation may or may not have been accepted",
        $"{Sentence(reason)} It is safe to retry with the same Idempotency-Key, on any node. "
        + $"If the request had none, check /v1/controller/operations/{id} before you retry.")
    {
        RetryAfter = ElectionTime,
    };

    /// <summary>A reason may begin with a node's or a group's name, which is another one with a capital.</summary>
    private static string Sentence(string reason) => reason.Split(' ', 2)[0] is "the" or "there" or "no" or "only" or "as"
        ? $"{char.ToUpperInvariant(reason[0])}{reason[1..]}."
        : reason + ".";
}
