using ShardedKv.Persistence.Formats;
using ShardedKv.Persistence.Repairs;

namespace ShardedKv.Persistence.Tests;

public sealed class StoredTraceTests
{
    private const string Trace = "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01";

    [Fact]
    public void Stored_rows_keep_their_traces()
    {
        byte[] text = [(byte)Trace.Length, .. System.Text.Encoding.ASCII.GetBytes(Trace)];

        Assert.Equal(Trace, StoredEvent.Parser.ParseFrom([0x42, .. text]).Trace);
        Assert.Equal(Trace, ReminderRow.Parser.ParseFrom([0x82, 0x01, .. text]).Trace);
    }

    /// <summary>An export has no traces, so an import would otherwise make projections warn.</summary>
    [Fact]
    public void An_event_is_the_same_without_its_trace() => Assert.Equal(
        ErasedEvents.ChecksumOf(new(1, new StoredEvent { Writer = "a" })),
        ErasedEvents.ChecksumOf(new(1, new StoredEvent { Writer = "a", Trace = Trace })));
}
