using ShardedKv.Core.Keys;
using ShardedKv.Core.Meta;
using ShardedKv.Core.Operations;
using ShardedKv.Http.Problems;
using static ShardedKv.Core.Requests.QuotedText;

namespace ShardedKv.Node.Http.Problems;

/// <summary>What can be wrong with a request to the controller, and what it answers when it does not do what is asked.</summary>
internal static class ControllerProblems
{
    public static Problem MalformedNumber { get; } = new(
        ProblemTypes.MalformedNumber,
        "number must be a configuration number, 0 or higher. Omit it to get the latest configuration.")
    { Title = "Invalid configuration number" };

    public static Problem UnknownRead { get; } = new(
        ProblemTypes.UnknownRead, "On this path, read must be linearizable or eventual.");

    public static Problem OtherBody { get; } = new(
        ProblemTypes.IdempotencyKeyReused,
        "This Idempotency-Key was already used for a different operation. Use a new key for each operation.");

    public static Problem NoSuchOperation { get; } = new(
        ProblemTypes.NoSuchOperation,
        "The operation was never submitted, or its record has been removed. "
        + $"The cluster keeps the last {ClusterRecord.FinishedMax} finished operations.");

    public static Problem BodyTooLong(int bytesMax) => new(
        ProblemTypes.BodyTooLarge, $"The body of an operation must not exceed {bytesMax} bytes.")
    { Close = true };

    public static Problem Malformed(string detail) => new(ProblemTypes.Malformed, detail);

    public static Problem UnknownParameter(string path, string name, string taken) => new(
        ProblemTypes.UnknownParameter,
        $"'{Excerpt(name)}' is not a valid parameter; /v1/controller/{path} takes {taken}.");

    public static Problem NotPublished(ConfigNumber number, ConfigNumber last) => new(
        ProblemTypes.NoSuchConfiguration,
        $"Configuration {number.Value} does not exist; the latest is {last.Value}.");

    /// <summary>The weaker read is the way out for a caller that cannot wait.</summary>
    public static Problem NotConfirmed(string reason) => new(
        ProblemTypes.NotConfirmed,
        $"{Sentence(reason)} Retry, or use read=eventual to get this node's local copy, which may be stale.")
    { RetryAfter = ProblemTypes.ElectionTime };

    public static Problem Refused(string reason) =>
        new(ProblemTypes.Refused, Sentence(Excerpt(reason, MessageCharactersMax)));

    public static Problem NotKnownTaken(RequestId id, string reason) => new(
        ProblemTypes.NotKnownTaken,
        $"{Sentence(reason)} It is safe to retry with the same Idempotency-Key, on any node. "
        + $"If the request had none, check /v1/controller/operations/{id} before you retry.")
    {
        RetryAfter = ProblemTypes.ElectionTime,
    };

    /// <summary>A reason may begin with a node's or a group's name, which is another one with a capital.</summary>
    private static string Sentence(string reason) => reason.Split(' ', 2)[0] is "the" or "there" or "no" or "only" or "as"
        ? $"{char.ToUpperInvariant(reason[0])}{reason[1..]}."
        : reason + ".";
}
