using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Typed;

namespace ShardedKv.Persistence.Tests;

/// <summary>A store as one process sees it. The process remembers definitions of its own, and can be told a lower
/// feature level.</summary>
internal sealed class LevelStore(IKvStore store) : IKvStore, IStoreInternals
{
    public int Level { get; set; } = FeatureLevels.Known;

    /// <summary>Runs between each reply and its caller.</summary>
    public Func<KvRequest, Task> After { get; set; } = _ => Task.CompletedTask;

    /// <summary>Can answer a request in the store's place.</summary>
    public Func<KvRequest, KvReply?> Instead { get; set; } = _ => null;

    /// <summary>For a process that hears of no repair, as if it were cut off, and so keeps its outdated actors.</summary>
    public static LevelStore Deaf(IKvStore store) => new(store)
    {
        Instead = request => request switch
        {
            Transaction { Then: [Put { ExpiresAfter: not null } put] } when IsNews(put.Key) =>
                new Rejected(RejectReason.Forbidden, "it is deaf"),
            Watch { Range.From: { } from } when IsNews(from) => new Unavailable("it is deaf"),
            _ => null,
        },
    };

    public async Task<KvReply> AskAsync(KvRequest request, TimeSpan? deadline, CancellationToken cancellation)
    {
        var reply = Instead(request) ?? await store.AskAsync(request, deadline, cancellation);
        await After(request);
        return reply;
    }

    public Task<int?> GetLevelAsync(CancellationToken cancellation) => Task.FromResult<int?>(Level);

    private static bool IsNews(Key key) => key.Span.IndexOf("{index}v"u8) >= 0;
}
