using ShardedKv.Storage.Logs.Recovery;

namespace ShardedKv.Storage.Tests.Logs;

/// <summary>An opening takes memory for what was written, and sees the whole file all the same.</summary>
public sealed class SegmentBytesTests
{
    private const int Length = 2 << 20;

    [Fact]
    public void What_was_never_written_reads_as_zeros_also_in_memory_that_another_segment_was_read_into()
    {
        var disk = new MemoryLogFiles(new Random(5));
        using var file = disk.Create("segment", Length);
        file.Write(100, [1, 2, 3]);
        file.Write(1 << 20, [4]);
        var expected = new byte[Length];
        new byte[] { 1, 2, 3 }.CopyTo(expected, 100);
        expected[1 << 20] = 4;
        using var before = disk.Create("before", Length + 100);
        before.Write(0, Enumerable.Repeat((byte)0xFF, Length + 100).ToArray());
        using var fresh = new SegmentBytes();
        using var used = new SegmentBytes();
        used.Read(before, Length + 100, out _);

        Assert.True(fresh.Read(file, Length, out var written).SequenceEqual(expected));
        Assert.True(used.Read(file, Length, out _).SequenceEqual(expected));
        Assert.InRange(written, (1 << 20) + 1, Length - 1);
    }
}
