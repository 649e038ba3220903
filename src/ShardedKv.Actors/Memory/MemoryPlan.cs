using System.Globalization;
using ShardedKv.Actors.Settings;

namespace ShardedKv.Actors.Memory;

/// <summary>Divides a node's memory budget: half is for clients, and half is reserved for replication.</summary>
/// <param name="Budget">In bytes.</param>
internal sealed record MemoryPlan(long Budget)
{
    /// <summary>With less, the largest request would not fit.</summary>
    public const long BudgetMin = 32L << 20;

    private const string Setting = "memory.budget";

    /// <summary>For connections, requests and replies: the size of <see cref="ClientMemory"/>.</summary>
    public long Clients => (Budget / 2) - Gathered;

    /// <summary>For the replies that scans and reads of many keys collect from the shards.</summary>
    public long Gathered => Budget / 10;

    /// <summary>For the entries that the replicas keep in memory: the size of <see cref="LogMemory"/>.</summary>
    public long Logs => Budget / 10 * 3;

    public long Memtables => Budget / 5;

    /// <summary>The stores' cache is outside the managed heap, in the memory that a container leaves beside it.</summary>
    public long PageCache => Budget / 4;

    /// <param name="available">What the process may use: its heap limit, or else the machine's memory.</param>
    /// <exception cref="SettingsException">The setting is neither a percentage nor a size.</exception>
    public static MemoryPlan Read(SettingsReader read, long available)
    {
        var text = read.Text(Setting);
        if (!text.EndsWith('%'))
        {
            return new(read.Bytes(Setting, BudgetMin, 1L << 50));
        }

        return int.TryParse(text[..^1].TrimEnd(), CultureInfo.InvariantCulture, out var percent)
            && percent is >= 1 and <= 100
            ? new(Math.Max(BudgetMin, available * percent / 100))
            : throw new SettingsException(
                read.Path(Setting), $"must be a percentage from 1% to 100%, or a size, but is '{text}'");
    }
}
