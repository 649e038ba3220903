using ShardedKv.Core.Requests;

namespace ShardedKv.MixedWorkload.Histories;

/// <summary>Requests and replies on one line each, for reports.</summary>
internal static class Wording
{
    public static string Of(KvRequest request) =>
        Body(request)
        + (request.Holding is { } token ? $" holding {token}" : "")
        + (request is KvWrite { Id: { } id } ? $" id {id.ToString()[..6]}" : "");

    public static string Of(KvReply reply) => reply switch
    {
        Done done => $"done {done.Revision}",
        Found found => $"{Of(found.Value)} {found.Revision}{Expiry(found.ExpiresIn)}",
        Counted counted => $"counted {counted.Value} {counted.Revision}",
        Replaced replaced => $"replaced {Of(replaced.Previous)} {replaced.Revision}",
        ConditionFailed { Current: { } current } => $"failed on {Of(current.Value)} {current.Revision}",
        ConditionFailed => "failed on absent",
        Rejected rejected => $"rejected {rejected.Reason}",
        BatchDone done => List(done.Replies, Of),
        ManyAnswered many => List(many.Replies, Of),
        TransactionDone { Conflict: { } key } done => $"else because of {key} {List(done.Replies, Of)}",
        TransactionDone done => $"then {List(done.Replies, Of)}",
        TransactionRefused refused => $"refused {refused.Key} {refused.Why.Reason}",
        Scanned scan => $"{scan.Count} {List(scan.Rows, row => $"{row.Key} {Of(row.Value)} {row.Revision}")} "
            + $"next {scan.Next} seen {scan.Seen}",
        Watched news => $"{List(news.Changes, Of)} next {news.Next}",
        RangeDeleted deleted => $"deleted {deleted.Count}",
        RangePartlyDeleted partly => $"deleted {partly.Count}, then {Of(partly.Why)}",
        LockHeld held => $"held {held.Token}",
        LockTaken taken => $"taken {taken.By}",
        Unavailable unavailable => $"unavailable ({unavailable.Reason})",
        OutcomeUnknown unknown => $"unknown ({unknown.Reason})",
        _ => reply.GetType().Name,
    };

    public static string Of(KeyChange change) => $"{change.Kind} {change.Key} {Of(change.Value)} {change.Revision}";

    private static string Body(KvRequest request) => request switch
    {
        Get get => $"get {get.Key}{Of(get.Tier)}",
        Put put => $"put {put.Key} {Of(put.Value)}{Expiry(put.ExpiresAfter)}",
        CompareAndSet set => $"put {set.Key} {Of(set.Value)}{Expiry(set.ExpiresAfter)} if {Of(set.Condition)}",
        CompareAndDelete delete => $"delete {delete.Key} if {Of(delete.Condition)}",
        Append append => $"append {append.Key} {Of(append.Value)}",
        Overwrite write => $"overwrite {write.Key} {Of(write.Value)}",
        GetAndDelete take => $"get-and-delete {take.Key}",
        PutHash hash => $"puthash {hash.Key} {Of(hash.Value)}",
        Increment increment => $"increment {increment.Key} by {increment.By}",
        Expire expire => $"expire {expire.Key}{Expiry(expire.After)}",
        Batch batch => $"batch {List(batch.Operations, Of)}",
        GetMany many => $"get-many {List(many.Keys, key => key.ToString())}{Of(many.Tier)}",
        PutMany many => $"put-many {List(many.Puts, Of)}",
        Transaction transaction => $"if {List(transaction.If, compare => $"{compare.Key} {Of(compare.Condition)}")} "
            + $"then {List(transaction.Then, Of)} else {List(transaction.Else, Of)}",
        Scan { View: not ScanView.Keys } scan =>
            $"list {scan.View} {scan.Range.From}..{scan.Range.To} after {scan.After} limit {scan.Limit}",
        Scan scan => $"scan {scan.Range.From}..{scan.Range.To} {scan.Content}{(scan.Descending ? " descending" : "")} "
            + $"after {scan.After} limit {scan.Limit}{Of(scan.Tier)}",
        Watch watch => $"watch {watch.Range.From}..{watch.Range.To} from {watch.From?.ToString() ?? "now"}",
        DeleteRange delete => $"delete {delete.Range.From}..{delete.Range.To}",
        AcquireLock acquire => $"acquire {acquire.Key}{(acquire.Waits ? " waiting" : "")}{Expiry(acquire.For)}",
        BreakLock broken => $"break {broken.Number}@{broken.Key}{(broken.AtOnce ? " at once" : "")}",
        _ => $"{request.GetType().Name} {request.Key}",
    };

    private static string Of(Condition condition) => condition switch
    {
        IfRevision expected => $"at {expected.Revision}",
        IfValue expected => $"is {Of(expected.Value)}",
        IfAbsent => "absent",
        _ => "present",
    };

    private static string Of(ReadTier tier) => tier switch
    {
        ReadTier.LeaseTier => " lease",
        ReadTier.SessionTier session => $" session {session.Token}",
        ReadTier.BoundedTier bounded => $" bounded {bounded.StalenessMax.TotalMilliseconds}ms",
        ReadTier.EventualTier => " eventual",
        _ => "",
    };

    private static string Of(ReadOnlyMemory<byte>? value) => value is { } bytes ? $"'{Values.Text(bytes)}'" : "-";

    private static string Expiry(TimeSpan? time) => time is { } span ? $" for {span.TotalMilliseconds}ms" : "";

    private static string List<T>(IEnumerable<T> items, Func<T, string> text) =>
        $"[{string.Join("; ", items.Select(text))}]";
}
