using ShardedKv.Raft;
using ShardedKv.Raft.Messages;
using ShardedKv.Raft.Snapshots;

namespace ShardedKv.Manual.Tests.Given;

internal static class Raft
{
    public static Replica replica => null!;

    public static EntryWriter journal => null!;

    public static KeyValues store => null!;

    public static void Send(IEnumerable<Message> messages)
    {
    }

    public static void ServeWhenApplied(IEnumerable<ReadState> reads)
    {
    }

    public static void Refuse(IEnumerable<ReadToken> reads)
    {
    }

    public abstract class EntryWriter
    {
        public abstract void Write(HardState? state, LogStart? start, IEnumerable<Entry> entries, Ready ready);
    }

    public abstract class KeyValues
    {
        public abstract void Apply(IEnumerable<Entry> entries);
    }
}
