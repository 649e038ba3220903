using ShardedKv.Core.Entities;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Persistence.Access;
using ShardedKv.Persistence.Formats;

namespace ShardedKv.Persistence.Writes;

/// <summary>A transaction that deletes or shortens rows of one entity, unless its sender has been fenced.</summary>
/// <param name="fence">Null for a sender that has not recovered the entity.</param>
internal sealed class FencedTransaction(StoreCalls store, EntityKeys entity, EntityFence? fence)
{
    public List<Compare> If { get; } = fence is { } named ? [new(entity.Head, new IfFence(named))] : [];

    public List<KvRequest> Then { get; } = [];

    /// <param name="blob">The upload that the value refers to, if any.</param>
    public void Put(Key key, byte[] value, Key? blob = null)
    {
        Then.Add(new Put(key, value));
        if (blob is { } uploaded)
        {
            If.Add(new(uploaded, new IfPresent()));
            Then.Add(new Expire(uploaded, null));
        }
    }

    /// <returns>False if one of the caller's comparisons did not hold.</returns>
    /// <exception cref="KvPersistenceException">The sender has been fenced.</exception>
    public async Task<bool> CommitAsync()
    {
        var transaction = new Transaction([.. If], [.. Then], []);
        var reply = await (fence is null ? store.AskAsync(transaction) : store.AskForEntitiesAsync(transaction))
            .ConfigureAwait(false);
        var conflict = StoreCalls.Expected<TransactionDone>(transaction, reply).Conflict;
        return fence is not null && conflict == entity.Head ? throw Refusals.Fenced(entity.Id) : conflict is null;
    }
}
