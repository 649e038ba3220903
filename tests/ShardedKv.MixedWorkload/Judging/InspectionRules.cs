using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.MixedWorkload.Histories;
using ShardedKv.MixedWorkload.Model;

namespace ShardedKv.MixedWorkload.Judging;

/// <summary>Checks what listings of sizes and locks show beyond a plain read, and leaves the rest to that read's rules.
/// </summary>
/// <remarks>A listing of locks must begin at the round's only lock.</remarks>
internal sealed class InspectionRules(WorkloadOptions options, ChangeLog log, IReadOnlyList<Exchange> history)
{
    /// <returns>The history, with a scan of keys or a <see cref="GetLock"/> in the place of each listing.</returns>
    /// <exception cref="ViolationException">A listing is wrong.</exception>
    public List<Exchange> AsPlainReads() =>
    [
        .. history.Select(exchange => (exchange.Request, exchange.Reply) switch
        {
            (Scan { View: ScanView.Sizes } scan, Scanned page) => OfSizes(exchange, scan, page),
            (Scan { View: ScanView.Locks, Range.From: { } name }, Scanned page) => OfLocks(exchange, name, page),
            _ => exchange,
        }),
    ];

    private Exchange OfSizes(Exchange listing, Scan scan, Scanned page)
    {
        foreach (var row in page.Rows.Where(row => log.Keys.Contains(row.Key)))
        {
            var written = log.Of(row.Key).FirstOrDefault(change => change.Revision == row.Revision.Value)?.Value;
            var (bytes, shard) = ListedSize.Decode(row.Value.Span);
            ViolationException.Unless(
                written is not null && bytes == Values.Length(written) && shard == options.ShardOf(row.Key),
                "A listing shows the wrong size or shard of a key.",
                listing);
        }

        return listing with { Request = scan with { View = ScanView.Keys, Content = ScanContent.Keys } };
    }

    private Exchange OfLocks(Exchange listing, Key name, Scanned page)
    {
        if (page.Rows.IsEmpty)
        {
            return listing with { Request = new GetLock(name), Reply = new NotFound() };
        }

        var row = page.Rows[0];
        ViolationException.Unless(
            page.Rows.Length == 1 && row.Key == name, "A listing shows a lock that nobody has asked for.", listing);
        var shown = ListedLock.Decode(row.Value.Span);
        var breaks = history.Where(other => other.Request is BreakLock { AtOnce: false } broken
            && broken.Number == row.Revision.Value).ToList();
        ViolationException.Unless(
            shown.IsRevoked
                ? breaks.Exists(one => one.Sent <= listing.Answered && one.Reply is LockTaken or OutcomeUnknown)
                : !breaks.Exists(one => one.Answered < listing.Sent && one.Reply is LockTaken),
            "A listing is wrong about whether a lock was broken.",
            listing);
        var taken = new LockTaken(new LockToken(name, row.Revision.Value), shown.Waiting + 1, row.ExpiresIn ?? default);
        return listing with { Request = new GetLock(name), Reply = taken };
    }
}
