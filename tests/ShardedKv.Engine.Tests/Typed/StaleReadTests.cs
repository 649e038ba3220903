using System.Text;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Engine.Tests.Routing;

namespace ShardedKv.Engine.Tests.Typed;

/// <summary>A transaction's first attempt reads from any replica, and nothing that rests on an old value gets out.
/// </summary>
public sealed class StaleReadTests
{
    /// <summary>There are many, because the writes of other tests can make one of them count as recent.</summary>
    private readonly string[] _keys = [.. Enumerable.Range(0, 20).Select(_ => $"{Guid.NewGuid()}")];

    private readonly LaggingStore _store = new();

    [Theory, InlineData(1, true), InlineData(20, true), InlineData(1, false), InlineData(20, false)]
    public async Task A_result_is_that_of_the_present_values(int keys, bool existedBefore)
    {
        SetAll(existedBefore ? "1" : null, isReplicated: true);
        SetAll("2", isReplicated: false);

        Assert.Equal(2 * keys, await _store.TransactAsync(transaction => SumAsync(transaction, keys)));
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task An_exception_is_not_thrown_for_an_old_value_even_if_it_cannot_be_checked(bool checkFails)
    {
        SetAll("1", isReplicated: true);
        SetAll("2", isReplicated: false);

        var sum = await _store.TransactAsync(async transaction =>
        {
            _store.RefusesLeaderReads = false;
            var seen = await SumAsync(transaction, _keys.Length);
            _store.RefusesLeaderReads = checkFails && seen < 40;
            return seen < 40 ? throw new InvalidOperationException("The balance is too low.") : seen;
        });

        Assert.Equal(40, sum);
        Assert.NotEqual(0, _store.LocalReads);
    }

    [Fact]
    public async Task Current_values_are_read_locally_and_then_confirmed_without_a_log_entry()
    {
        SetAll("1", isReplicated: true);
        var logged = _store.Leader.Group.Store.Applied;

        Assert.Equal(20, await _store.TransactAsync(transaction => SumAsync(transaction, _keys.Length)));

        Assert.InRange(_store.LocalReads, 10, 20);
        Assert.Equal(logged, _store.Leader.Group.Store.Applied);
    }

    [Fact]
    public async Task A_key_that_this_process_has_just_written_is_read_at_its_leader()
    {
        await _store.PutAsync(_keys[0], 1);

        Assert.Equal(1, await _store.TransactAsync(transaction => SumAsync(transaction, 1)));

        Assert.Equal(0, _store.LocalReads);
    }

    private async Task<int> SumAsync(KvTransaction transaction, int keys) =>
        (await Task.WhenAll(_keys[..keys].Select(transaction.GetAsync<int>))).Sum();

    private void SetAll(string? value, bool isReplicated)
    {
        foreach (var key in value is null ? [] : _keys)
        {
            var put = new Put(Key.FromText(key), Encoding.UTF8.GetBytes(value!));
            _store.Leader.Do(put);
            _ = isReplicated ? _store.Follower.Do(put) : null;
        }
    }

    private sealed class LaggingStore : IKvStore
    {
        private readonly Lock _lock = new();

        public BankBench Leader { get; } = new();

        public BankBench Follower { get; } = new();

        public int LocalReads { get; private set; }

        public bool RefusesLeaderReads { get; set; }

        public Task<KvReply> AskAsync(KvRequest request, TimeSpan? deadline, CancellationToken cancellation)
        {
            lock (_lock)
            {
                var isLocal = request is Get { Tier: ReadTier.EventualTier };
                LocalReads += isLocal ? 1 : 0;
                return Task.FromResult(isLocal ? Follower.Do(request)
                    : RefusesLeaderReads ? new Rejected(RejectReason.Malformed, "it is refused")
                    : Leader.Do(request));
            }
        }
    }
}
