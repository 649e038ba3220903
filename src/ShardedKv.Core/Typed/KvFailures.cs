using ShardedKv.Core.Keys;
using ShardedKv.Core.Objects;
using ShardedKv.Core.Requests;

namespace ShardedKv.Core.Typed;

/// <summary>Turns failure replies into exceptions.</summary>
internal static class KvFailures
{
    /// <param name="what">Names the request, and begins the message.</param>
    public static KvException Of(string what, KvReply reply) => reply switch
    {
        OutcomeUnknown unknown => new KvOutcomeUnknownException(
            $"{what} may or may not have been applied: "
            + unknown.Reason.Replace(OutcomeUnknown.RetryAdvice, "", StringComparison.Ordinal),
            unknown),
        Rejected why => new KvRejectedException($"{what} was rejected: {why.Detail}", reply, why.Reason),
        TransactionRefused { Why: var why } refused => new KvRejectedException(
            $"{what} was rejected because of the key '{TextKeys.Excerpt(refused.Key)}': {why.Detail}",
            reply,
            why.Reason),
        RangePartlyDeleted { Why: var why } partly => new KvRejectedException(
            $"{what} deleted {partly.Count} keys and was then rejected: {why.Detail}", reply, why.Reason),
        Compacted compacted => new KvCompactedException(
            $"{what} has missed changes that the store no longer keeps. Start a new watch, and read the keys again.",
            compacted),
        Unavailable { Reason: var why } => Unserved(what, why, reply),
        ReadOnly { Reason: var why } => Unserved(what, why, reply),
        Busy => Unserved(what, "the store is overloaded", reply),
        TooStale => Unserved(what, "no replica is recent enough", reply),
        _ => throw new InvalidOperationException($"{what} got the unexpected reply {reply}."),
    };

    /// <summary>A step of an upload or a download has failed, so the key is unchanged.</summary>
    public static KvException Of(string what, ObjectException failure) => failure.Reply switch
    {
        OutcomeUnknown { Reason: var why } => Of(what, new Unavailable(why)),
        { IsResult: false } reply => Of(what, reply),
        _ => new KvValueException($"{what} failed: {failure.Message}", failure),
    };

    public static string Describe(KvRequest request) =>
        request.Type.Subject is Subject.Key or Subject.Lock && !ReservedKeys.Contains(request.Key.Span)
            ? $"The {request.Type.Name} request for '{TextKeys.Excerpt(request.Key)}'"
            : $"The {request.Type.Name} request";

    /// <summary>The caller of a typed method has no request id, so advice about one is left out.</summary>
    private static KvUnavailableException Unserved(string what, string why, KvReply reply) =>
        new($"{what} was not carried out: {why.Replace(Unavailable.RetryAdvice, "", StringComparison.Ordinal)}", reply);
}
