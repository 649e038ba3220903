using ShardedKv.Core.Requests;
using ShardedKv.Core.Typed;
using ShardedKv.Http.Problems;
using ShardedKv.Node.Security;

namespace ShardedKv.Node.Data;

/// <summary>A request's store as the code of journals, reminders and collections needs it.</summary>
/// <param name="cluster">Tells the feature level. A store that does not would count as having the highest.</param>
internal sealed class DataStore(IKvStore store, IKvStore cluster) : IKvStore, IStoreInternals
{
    /// <summary>Is given the length of each large value before it is downloaded. Null if none is read whole.</summary>
    public Func<long, ValueTask>? Reserve { get; init; }

    /// <summary>Is told how many keys each transaction has deleted or written, for the progress.</summary>
    public Action<long>? Wrote { get; set; }

    public Task<int?> GetLevelAsync(CancellationToken cancellation) =>
        IStoreInternals.Of(cluster).GetLevelAsync(cancellation);

    public async Task<KvReply> AskAsync(
        KvRequest request, TimeSpan? deadline = null, CancellationToken cancellation = default)
    {
        var reply = await store.AskAsync(request, deadline, cancellation).ConfigureAwait(false);
        if ((request, reply) is (Transaction transaction, TransactionDone done))
        {
            Wrote?.Invoke((done.Conflict is null ? transaction.Then : transaction.Else).Length);
        }
        else if (Reserve is not null && reply is Found found && ObjectHead.Of(found.Value) is { Length: var length })
        {
            await Reserve(length <= ExportLine.PayloadBytesMax ? length : throw new RefusalException(new(
                ProblemTypes.ValueTooLarge,
                $"The entity has an event or a snapshot of more than {ExportLine.PayloadBytesMax >> 20} MiB. Copy it "
                + "with JournalCopy, or restore the whole backup."))).ConfigureAwait(false);
        }

        return reply;
    }
}
