using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Typed;

namespace ShardedKv.Core.Tests.Typed;

/// <summary>The typed gets that a region of this process answers at once.</summary>
public sealed class ImmediateReadTests
{
    private static readonly ShardMark Seen = new(new ShardId(3), new Revision(7));

    private readonly EchoingRegion _region = new();

    [Fact]
    public async Task Each_get_has_its_own_key_and_the_prefix_of_its_view()
    {
        Assert.Equal("ab", await _region.GetAsync<string>("ab"));
        Assert.Equal("é", await _region.GetAsync<string>("é"));
        Assert.Equal("p/ab", (await _region.WithPrefix("p/").GetEntryAsync<string>("ab"))!.Value);

        Assert.Equal(0, _region.Sent);
    }

    [Fact]
    public async Task A_get_does_not_inherit_the_tier_of_the_one_before_it()
    {
        await _region.WithReadTier(ReadTier.Eventual).GetAsync<string>("k");
        await _region.GetAsync<string>("k");

        Assert.Equal([ReadTier.Eventual, ReadTier.Linearizable], _region.Reads.Select(read => read.Tier));
    }

    [Fact]
    public async Task A_session_covers_what_it_has_read_at_once()
    {
        var view = _region.WithReadTier(ReadTier.Session(SessionToken.Empty));

        await view.GetAsync<string>("k");
        await view.GetAsync<string>("k");

        Assert.Equal(
            [ReadTier.Session(SessionToken.Empty), ReadTier.Session(SessionToken.Empty.With(Seen))],
            _region.Reads.Select(read => read.Tier));
    }

    [Fact]
    public async Task A_serializer_of_the_application_gets_bytes_that_it_may_keep()
    {
        await _region.GetAsync<string>("k");
        await _region.WithSerializer(new UnusedSerializer()).GetAsync<string>("k");

        Assert.Equal([true, false], _region.Reads.Select(read => read.BorrowsValue));
    }

    [Fact]
    public async Task A_key_beyond_the_limit_is_sent_as_a_request()
    {
        var longest = new string('k', ImmediateReads.KeyBytesMax);

        Assert.Equal(longest, await _region.GetAsync<string>(longest));
        Assert.Equal($"p{longest}", await _region.WithPrefix("p").GetAsync<string>(longest));
        Assert.Equal($"p{longest}k", await _region.WithPrefix($"p{longest}").GetAsync<string>("k"));

        Assert.Equal((1, 2), (_region.Reads.Count, _region.Sent));
    }

    [Fact]
    public async Task The_holder_of_a_lock_does_not_read_before_its_token_is_checked()
    {
        var fenced = new KvStore(_region, ViewOptions.Default with { Fence = new LockToken(Key.FromText("lock"), 1) });

        await Assert.ThrowsAsync<KvRejectedException>(() => fenced.GetAsync<string>("k"));

        Assert.Empty(_region.Reads);
    }

    [Fact]
    public async Task Invalid_keys_and_cancelled_calls_read_nothing()
    {
        await Assert.ThrowsAsync<ArgumentNullException>(() => _region.GetAsync<string>(null!));
        await Assert.ThrowsAsync<ArgumentException>(() => _region.WithPrefix("p/").GetAsync<string>(""));
        await Assert.ThrowsAnyAsync<ArgumentException>(() => _region.GetAsync<string>("half of a pair \ud83d"));
        await Assert.ThrowsAnyAsync<OperationCanceledException>(
            () => _region.GetAsync<string>("k", new CancellationToken(canceled: true)));

        Assert.Equal((0, 0), (_region.Reads.Count, _region.Sent));
    }

    /// <summary>The value of each key is the key. Every lock has been lost.</summary>
    private sealed class EchoingRegion : IKvStore, IStoreInternals
    {
        public List<(ReadTier Tier, bool BorrowsValue)> Reads { get; } = [];

        public int Sent { get; private set; }

        public bool IsRegion => true;

        public KvStore View => new(this, ViewOptions.Default);

        public bool RetriesUntilDeadline => true;

        public KvReply TryReadAtOnce(Get request)
        {
            Reads.Add((request.Tier, request.BorrowsValue));
            return ReplyTo(request);
        }

        public Task<KvReply> AskAsync(
            KvRequest request, TimeSpan? deadline = null, CancellationToken cancellation = default)
        {
            Sent++;
            return Task.FromResult<KvReply>(
                request.Holding is null ? ReplyTo(request) : Rejections.Of(RejectReason.LockLost));
        }

        private static Found ReplyTo(KvRequest request) =>
            new(request.Key.Span.ToArray(), Seen.Revision) { Mark = Seen };
    }

    private sealed class UnusedSerializer : IKvSerializer
    {
        public ReadOnlyMemory<byte> Serialize<T>(T value) => throw new NotSupportedException();

        public T Deserialize<T>(ReadOnlyMemory<byte> bytes) => throw new NotSupportedException();
    }
}
