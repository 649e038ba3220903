using ShardedKv.Core.Configurations;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Sessions;

namespace ShardedKv.Core.Routing;

/// <summary>
/// Reads keys of several shards as they all are at one moment. They are read twice: what has not changed from one time to the next was so in between. Keys that are written all the time are
/// read by a transaction in the end, which keeps writers away from them.
/// </summary>
internal sealed class MomentGathering(GetMany whole, Func<SessionId> newId) : Gathering
{
    /// <summary>Then a transaction reads them: it writes to the log of each shard, and no read does.</summary>
    private const int ReadsMax = 4;

    private static readonly Unavailable NoMoment = new("the keys could not be read at one moment: they are written all the time, or a shard did not answer in time");

    private Configuration configuration = Configuration.Empty;
    private KeyHashing hashing;
    private Gathering asks = new GetGathering(whole);
    private GetGathering? before;
    private int reads = 1;
    private KvReply? answer;

    public override bool IsScan => false;

    public override KvReply? Answer => answer;

    public override IReadOnlyList<KvRequest> Begin(Configuration configuration, KeyHashing hashing)
    {
        (this.configuration, this.hashing) = (configuration, hashing);
        return asks.Begin(configuration, hashing);
    }

    public override KvRequest? Take(int part, KvReply reply)
    {
        var next = asks.Take(part, reply);
        while (asks.Asks.TryDequeue(out var more))
        {
            Asks.Enqueue(more);
        }

        switch (asks.Answer)
        {
            case null:
                return next;
            case ManyAnswered when asks is GetGathering read && !read.IsOfOneMoment && !read.HasFailed && !(before is not null && read.IsAs(before)):
                before = read;
                ReadAgain();
                return null;
            case TransactionDone done:
                answer = new ManyAnswered(done.Replies) { Seen = done.Seen };
                break;
            case ManyAnswered many:
                answer = many;
                break;
            case var refusal:
                // It is a read, whatever the transaction was refused for. Only that the values are too large for one is said as it is.
                KvReply why = refusal is TransactionRefused { Why: { Reason: RejectReason.BatchBounds } bounds } ? bounds with { Mark = null } : NoMoment;
                answer = new ManyAnswered([.. whole.Keys.Select(_ => why)]);
                break;
        }

        Afterwards.AddRange(asks.Afterwards);
        return null;
    }

    private void ReadAgain()
    {
        asks = ++reads <= ReadsMax ? new GetGathering(whole) : new TransactionGathering(new Transaction([], [.. whole.Keys.Select(key => new Get(key))], []), newId().Value);
        foreach (var (place, part) in asks.Begin(configuration, hashing).Index())
        {
            Asks.Enqueue((place, part));
        }
    }
}
