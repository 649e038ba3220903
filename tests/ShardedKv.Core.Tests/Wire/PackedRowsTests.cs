using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Core.Wire;

namespace ShardedKv.Core.Tests.Wire;

public sealed class PackedRowsTests
{
    private const int RowsField = 8;

    private readonly Random _random = new(1);

    [Theory, InlineData(0), InlineData(1), InlineData(3_000)]
    public void Rows_are_read_as_they_were_written_also_from_the_middle_of_an_array(int count)
    {
        var rows = RandomRows(count);
        byte[] framed = [1, 2, 3, .. Encode(rows), 4];

        var read = PackedRows.Read<BackupRow>(framed.AsMemory(3..^1), RowsField, otherFields: null);

        Assert.Equal(rows.Select(Text), read.Unpack<BackupRow>().Select(Text));
        Assert.Equal(rows.Sum(RestoreCodec.SizeOf), read.Size);
        Assert.Equal(rows.Count(row => row.ExpiresIn is not null), read.ExpiringCount);
    }

    [Fact]
    public void Damaged_bytes_are_refused_or_give_rows_that_can_be_passed_on()
    {
        var refused = 0;
        for (var round = 0; round < 2_000; round++)
        {
            var bytes = Encode(RandomRows(3));
            bytes[_random.Next(bytes.Length)] = (byte)_random.Next(256);
            try
            {
                var read = PackedRows.Read<BackupRow>(bytes, RowsField, otherFields: null);
                var again = PackedRows.Read<BackupRow>(Encode(read), RowsField, otherFields: null);
                Assert.Equal(read.Unpack<BackupRow>().Select(Text), again.Unpack<BackupRow>().Select(Text));
            }
            catch (CoreFormatException)
            {
                refused++;
            }
        }

        Assert.InRange(refused, 1, 1_999);
    }

    [Fact]
    public void Requests_with_the_same_array_of_rows_stay_equal()
    {
        var decoded = RestoreCodec.Decode(RestoreCodec.Encode(
            new Restore(default, default, new RoutingRange(0, 9), new Revision(9), 0, false, [.. RandomRows(2)])));
        var copy = decoded with { Rows = decoded.Rows };

        Assert.Equal(decoded, copy);
        Assert.Equal(decoded.GetHashCode(), copy.GetHashCode());
        Assert.NotEqual(decoded, decoded with { Rows = [decoded.Rows[0]] });
    }

    private static string Text(BackupRow row) =>
        $"{row.Key} {row.Revision} {Convert.ToHexString(row.Value.Span)} {row.ExpiresIn}";

    private static byte[] Encode(BackupRow[] rows) => Encode(RowPacker<BackupRow>.Pack(rows));

    private static byte[] Encode(PackedRows rows)
    {
        var bytes = new byte[rows.Size];
        var writer = new WireWriter(bytes);
        rows.Write(ref writer, RowsField);
        return bytes;
    }

    private BackupRow[] RandomRows(int count) => [.. Enumerable.Range(0, count).Select(_ =>
        new BackupRow(Key.Of(RandomBytes(1, 20)), new Revision(_random.Next(1, 1_000)), RandomBytes(0, 200))
        {
            ExpiresIn = _random.Next(3) == 0 ? TimeSpan.FromSeconds(_random.Next(1, 1_000)) : null,
        })];

    private byte[] RandomBytes(int lengthMin, int lengthMax)
    {
        var bytes = new byte[_random.Next(lengthMin, lengthMax)];
        _random.NextBytes(bytes);
        return bytes;
    }
}
