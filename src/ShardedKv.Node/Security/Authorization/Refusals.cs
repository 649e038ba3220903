using ShardedKv.Core.Keys;
using ShardedKv.Core.Objects;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Security;
using ShardedKv.Node.Security.Identities;

namespace ShardedKv.Node.Security.Authorization;

/// <summary>The words of refusals. They repeat only what the caller has sent, and nothing that is stored.</summary>
internal static class Refusals
{
    public static readonly Rejected NotLoggedIn = new(
        RejectReason.Unauthenticated,
        "This request needs a login, and its credentials are missing, wrong, expired or revoked.");

    /// <summary>It is all that <c>skv health</c> can learn of a cluster that was restored without its users.</summary>
    public static readonly Rejected NoUsers = new(
        RejectReason.Unauthenticated,
        "This request needs a login, but the cluster has no users yet. On the machine of a node, run "
        + "`skv auth recover --data-directory DIRECTORY`, and use its token for `skv user add NAME --role admin`.");

    public static Rejected Lacks(Caller caller, Permissions permission) =>
        Forbidden(caller, $"does not have the permission '{AccessInput.WordsOf(permission)[0]}'");

    /// <returns>Null if the caller's rights cover this part of a footprint.</returns>
    public static Rejected? Of(Caller caller, Touch touch)
    {
        var missing = caller.Rights.Missing(touch);
        if (missing == KeyRights.None)
        {
            return null;
        }

        var verbs = string.Join(" or ", AccessInput.WordsOf(missing));
        return Forbidden(caller, touch switch
        {
            _ when PersistenceKeys.IsProtected((touch.Range?.From ?? touch.Key).Span) =>
                $"may not {verbs} this journal, queue or collection, which needs a grant on it or on all keys",
            { Subject: Subject.Lock, Range: { } names } => $"may not use all locks{Describe(names)}",
            { Subject: Subject.Lock } => $"may not use the lock {Quoted(touch.Key)}",
            { Range: { } range } => $"may not {verbs} all keys{Describe(range)}",
            _ => $"may not {verbs} the key {Quoted(touch.Key)}",
        });
    }

    /// <returns>Null if the caller has these rights on the part.</returns>
    public static Rejected? Of(Caller caller, DataPart part, KeyRights needed) =>
        (needed & ~caller.Rights.On(part)) is not KeyRights.None and var missing
            ? Forbidden(
                caller,
                $"may not {string.Join(" or ", AccessInput.WordsOf(missing))} {part}, which needs a grant on it or on "
                + "all keys")
            : null;

    /// <param name="request">One for a reserved key of a large value. Only a new record names the value's key.</param>
    public static Rejected OfLargeValue(Caller caller, KvRequest request)
    {
        if (ObjectKeys.IsRecord(request.Key) && ObjectRecord.Decode(request.Operands.Value) is { } record
            && Of(caller, Touch.OfKey(record.Owner, Access.Write)) is { } refusal)
        {
            return refusal;
        }

        return Forbidden(caller, ObjectKeys.IsPart(request.Key) && !request.IsWrite
            ? "may not read the key of this large value, or the value no longer exists"
            : "may not write the key of this large value");
    }

    public static Rejected OfLockToken(Caller caller, LockToken token) =>
        Forbidden(caller, $"may not use this token, because somebody else holds the lock {Quoted(token.Lock)}");

    private static Rejected Forbidden(Caller caller, string why) => caller.Credential is { } credential
        ? new(RejectReason.Forbidden, $"The user '{credential.User}' {why}.")
        : NotLoggedIn;

    private static string Describe(KeyRange range) => range switch
    {
        (null, null) => "",
        ({ } from, _) when range == KeyRange.Prefix(from) => $" with the prefix {Quoted(from)}",
        ({ } from, { } to) => $" from {Quoted(from)} to {Quoted(to)}",
        ({ } from, null) => $" from {Quoted(from)} on",
        (null, { } to) => $" before {Quoted(to)}",
    };

    private static string Quoted(Key key) => $"'{QuotedText.Excerpt(key.ToString())}'";
}
