using ShardedKv.Core.Requests;
using ShardedKv.Engine.Collections;

namespace ShardedKv.Engine.Transactions;

/// <summary>Follows the round in which the groups check an attempt's lookups, listings and counts.</summary>
/// <remarks>The attempt holds all its locks by then. Of two transactions that change what the other has read, at least
/// one therefore meets the other's locks or writes. Only a commit that comes afterwards decides the attempt, so a
/// recovery never commits one that was not checked.</remarks>
internal sealed class ReadChecks
{
    private readonly List<CheckReads> _asked = [];
    private int _unanswered;

    public bool IsAnswered => _unanswered == 0;

    public bool HasConflict { get; private set; }

    /// <returns>The request with the number of its part.</returns>
    public (int Part, KvRequest Request) Ask(CheckReads check)
    {
        _asked.Add(check);
        _unanswered++;
        return (_asked.Count - 1, check);
    }

    /// <returns>What has to be asked next; null if the reply is a failure.</returns>
    public List<(int Part, KvRequest Request)>? HandleReply(int part, KvReply reply)
    {
        _unanswered--;
        HasConflict |= reply is StepDone { Number: not (long)Decision.Then };
        return reply is StepDone ? []
            : reply is WrongShard && _asked[part] is { SpansShards: true } check
                ? [.. check.Shards.Select(shard => Ask(check with { Shards = [shard] }))]
            : null;
    }
}
