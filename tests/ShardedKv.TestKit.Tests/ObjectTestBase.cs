using ShardedKv.Core.Keys;
using ShardedKv.Core.Objects;
using ShardedKv.Core.Requests;

namespace ShardedKv.TestKit.Tests;

/// <summary>A store in memory, with a clock that the test moves, for the tests of large values.</summary>
public abstract class ObjectTestBase
{
    private protected const int Part = KvStoreObjects.PartBytes;

    private protected static readonly Key Name = Key.FromText("disk.img");

    private protected ObjectTestBase() => Store = new KvTestRegion(Time);

    private protected TimeByHand Time { get; } = new();

    private protected KvTestRegion Store { get; }

    private protected async Task<int> CleanAsync(TimeSpan later, CleaningPace pace = CleaningPace.Normal)
    {
        Time.Add(later);
        return await ObjectCleaner.RunAsync(Store, default, pace);
    }

    private protected async Task<long> StoredAsync() => ((Scanned)await Store.AskAsync(new Scan(ReservedKeys.Range) { Content = ScanContent.Count })).Count;

    private protected async Task<byte[]> ReadAsync()
    {
        await using var content = (await Store.OpenObjectAsync(Name))!;
        using var copy = new MemoryStream();
        await content.CopyToAsync(copy);
        return copy.ToArray();
    }

    private protected static byte[] Bytes(int length)
    {
        var bytes = new byte[length];
        new Random(length).NextBytes(bytes);
        return bytes;
    }

    /// <summary>Ends with a failure, as a client's connection does.</summary>
    private protected sealed class BrokenStream(byte[] bytes, int breaks) : MemoryStream(bytes, 0, breaks)
    {
        public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
            await base.ReadAsync(buffer, cancellationToken) is > 0 and var read ? read : throw new EndOfStreamException("the connection broke off");
    }
}
