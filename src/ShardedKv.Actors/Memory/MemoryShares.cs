namespace ShardedKv.Actors.Memory;

/// <summary>Decides whether a use may have more of the clients' memory. Pure; one caller at a time.</summary>
/// <remarks>Four uses own a tenth each. The other six tenths go to whoever comes first.</remarks>
internal sealed class MemoryShares(long bytesMax)
{
    public const long SmallBytesMax = 128 * 1024;

    private readonly long[] _held = new long[Enum.GetValues<MemoryUse>().Length];

    public static MemoryUse UseOf(long bytes) => bytes <= SmallBytesMax ? MemoryUse.Small : MemoryUse.Large;

    public long Held(MemoryUse use) => _held[(int)use];

    /// <param name="bytes">Negative to give them back.</param>
    public void Add(MemoryUse use, long bytes) => _held[(int)use] += bytes;

    /// <summary>A single large request or reply always fits, however small the budget is.</summary>
    public bool Fits(MemoryUse use, long bytes)
    {
        if (Held(use) + bytes <= Owned(use) || (Held(use) == 0 && use is MemoryUse.Large or MemoryUse.Replies))
        {
            return true;
        }

        var shared = 0L;
        for (var other = MemoryUse.Connections; other <= MemoryUse.Arriving; other++)
        {
            shared += Math.Max(0, Held(other) + (other == use ? bytes : 0) - Owned(other));
        }

        return shared <= bytesMax / 10 * 6;
    }

    private long Owned(MemoryUse use) => use == MemoryUse.Arriving ? 0 : bytesMax / 10;
}
