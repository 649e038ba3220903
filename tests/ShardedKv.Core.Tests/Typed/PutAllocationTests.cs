using ShardedKv.Core.Requests;
using ShardedKv.Core.Typed;

namespace ShardedKv.Core.Tests.Typed;

/// <summary>What a typed put allocates beyond the work of its region.</summary>
public sealed class PutAllocationTests
{
#if DEBUG
    // Without optimization, each call of an async method allocates its state machine.
    private const int BytesMax = 1_400;
#else
    private const int BytesMax = 600;
#endif

    [Fact]
    public async Task A_put_allocates_only_its_key_its_request_its_task_and_one_copy_of_the_value()
    {
        var (region, value) = (new AcceptingRegion(), new byte[256]);
        await region.PutAsync("k", value);

        var before = GC.GetAllocatedBytesForCurrentThread();
        var writing = region.PutAsync("k", value);
        var allocated = GC.GetAllocatedBytesForCurrentThread() - before;

        Assert.Equal(new Revision(7), await writing);
        Assert.InRange(allocated, value.Length, BytesMax);
    }

    private sealed class AcceptingRegion : IKvStore, IStoreInternals
    {
        private readonly Task<KvReply> _written = Task.FromResult<KvReply>(new Done(new Revision(7)));

        public bool IsRegion => true;

        public KvStore View => field ??= new KvStore(this, ViewOptions.Default);

        public bool RetriesUntilDeadline => true;

        public Task<KvReply> AskAsync(
            KvRequest request, TimeSpan? deadline = null, CancellationToken cancellation = default) => _written;
    }
}
