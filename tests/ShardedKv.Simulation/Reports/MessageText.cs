using System.Text;
using ShardedKv.Core.Collections;
using ShardedKv.Core.Entities;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Batches;
using ShardedKv.Engine.Collections;
using ShardedKv.Engine.Cuts;
using ShardedKv.Engine.Scans;
using ShardedKv.Engine.Transactions;
using ShardedKv.Raft.Messages;
using ShardedKv.Simulation.Entities;

namespace ShardedKv.Simulation.Reports;

/// <summary>Messages and requests in a trace's few words; what is rare prints itself.</summary>
internal static class MessageText
{
    private const int ValueBytesMax = 4096;

    public static string Of(Message message) => message switch
    {
        AppendEntries append =>
            $"{append.Term} append {append.Previous}+{append.Entries.Length} commit {append.Commit} round {append.ReadRound}",
        AppendAccepted accepted => $"{accepted.Term} accepted {accepted.Match} round {accepted.ReadRound}",
        AppendRejected rejected => $"{rejected.Term} rejected {rejected.Previous}, conflict {rejected.Conflict} round {rejected.ReadRound}",
        RequestPreVote request => $"{request.Term} pre-vote? {request.LastLog}",
        PreVoteReply reply => $"{reply.Term} pre-vote {(reply.Granted ? "granted" : "refused")}",
        RequestVote request => $"{request.Term} vote? {request.LastLog}{(request.Transfer ? " by order" : "")}",
        VoteReply reply => $"{reply.Term} vote {(reply.Granted ? "granted" : "refused")}",
        _ => message.ToString(),
    };

    public static string Of(KvRequest request) => request switch
    {
        Put put => $"put {put.Key} {Text(put.Value)}{Expiry(put.ExpiresAfter)}",
        Append append => $"append {append.Key} {Text(append.Value)}",
        PutHash put => $"put hash {put.Key} {Text(put.Value)}",
        CompareAndSet set => $"compare and set {set.Key} {Of(set.Condition)} to {Text(set.Value)}{Expiry(set.ExpiresAfter)}",
        Batch batch => $"batch ({string.Join(", ", batch.Operations.Select(operation => Of(operation)))})",
        RetriedRead retried => Of(retried.Read),
        ScanShard part => Of(part.Scan),
        GetShardKeys get => Of(new GetMany(get.Keys)),
        GetMany get => $"get many ({string.Join(", ", get.Keys)})",
        PutMany put => $"put many ({string.Join(", ", put.Puts.Select(one => Of(one)))})",
        Increment increment => $"increment {increment.Key} by {increment.By}",
        Delete delete => $"delete {delete.Key}",
        Get get => $"get {get.Key}",
        Scan scan => $"scan {(scan.Descending ? "down " : "")}{scan.Content} of {scan.Range.From}..{scan.Range.To} after {scan.After}, {scan.Limit} at most",
        Lookup lookup => $"look up {lookup.Content} {(lookup.Query.IsDescending ? "down " : "")}"
            + string.Join(" and ", lookup.Query.Parts.Select(Of))
            + $" after {lookup.After}, offset {lookup.Offset}, {lookup.Limit} at most",
        Transaction whole => $"if ({string.Join(", ", whole.If.Select(one => $"{one.Key} {Of(one.Condition)}"))}) "
            + $"then ({string.Join(", ", whole.Then.Select(Of))}) else ({string.Join(", ", whole.Else.Select(Of))})",
        CheckReads check => $"check the reads of {check.Attempt} since {check.Reads.Since}",
        TransactionStep step => $"{step.Kind} {step.Decision} at {step.Key} of {step.Transaction}",
        Restore part =>
            $"restore {part.Shard} after {part.After} ({string.Join(", ", part.Rows.Select(row => row.Key))})",
        WriteEntities write =>
            $"write entities ({string.Join("; ", EntityBatch.TryDecode(write.Encoded)!.Writes.Select(Of))})",
        RecoverEntity recovery => $"recover {Text(EntityQuery.TryDecode(recovery.Encoded)!.Id)}",
        CutStep step => $"{step.Phase} of cut {step.Cut} at {step.Route}, {step.At}, {step.Decisions.Length} decisions",
        _ => request.ToString(),
    };

    public static string Of(KvReply reply) => reply switch
    {
        Done done => $"done {done.Revision}",
        Found found => $"{Text(found.Value)} {found.Revision}",
        Scanned scanned => $"{scanned.Count} keys: {string.Join(", ", scanned.Rows.Select(row => $"{row.Key} {Text(row.Value)} {row.Revision}"))}, next {scanned.Next}, seen {scanned.Seen}",
        LookedUp page =>
            $"{page.Skipped} skipped, {string.Join(", ", page.Rows.Select(row => $"{row.Key} {row.Revision}"))}, "
            + $"uncovered ({string.Join(", ", page.Uncovered.Select(row => row.Key))}), next {page.Next}",
        Replaced replaced => $"replaced {Text(replaced.Previous)} {replaced.Revision}",
        BatchDone done => $"done ({string.Join(", ", done.Replies.Select(one => Of(one)))})",
        ManyAnswered many => $"answered ({string.Join(", ", many.Replies.Select(one => Of(one)))}), seen {many.Seen}",
        EntitiesWritten written =>
            $"written, except ({string.Join(", ", written.ReadRefusals().Select(one => $"{one.Place} {one.Cause}"))})",
        EntityRecovered recovered when EntityState.Decode(recovered.Encoded) is var state =>
            $"recovered {state.Head} at {state.SeenAt}, snapshot {state.Snapshot?.Number}, events {Of(state.Events)}",
        Counted counted => $"counted {counted.Value} {counted.Revision}",
        ConditionFailed { Current: null } => "condition failed, absent",
        ConditionFailed { Current: { } current } => $"condition failed, {Text(current.Value.GetValueOrDefault())} {current.Revision}",
        _ => reply.ToString(),
    };

    private static string Of(EntityWrite write) =>
        $"{write.Change} of {Text(write.Id)} {Of(write.Rows)} after {write.Known}, life {write.Life}, {write.Fence}";

    private static string Of(EntityRow[] rows) =>
        string.Join(", ", rows.Select(row => $"row {Entity.NameIn(row.Value)} at {row.Number}"));

    private static string Of(Condition condition) => condition switch
    {
        IfRevision at => $"{at.Revision}",
        IfValue equals => Text(equals.Value),
        IfPresent => "present",
        _ => "absent",
    };

    private static string Expiry(TimeSpan? after) => after is { } time ? $" for {time.TotalMilliseconds:F0}ms" : "";

    private static string Text(ReadOnlyMemory<byte> value) =>
        value.Length > ValueBytesMax ? $"({value.Length} bytes)" : Encoding.UTF8.GetString(value.Span);

    private static string Of(IndexPart part) => $"{part.Index} in " + string.Join(
        ',', part.Fields.All.Select(
            range => $"{Convert.ToHexString(range.From)}..{Convert.ToHexString(range.To ?? [])}"));
}
