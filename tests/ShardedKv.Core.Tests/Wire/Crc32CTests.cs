using ShardedKv.Core.Wire;

namespace ShardedKv.Core.Tests.Wire;

public sealed class Crc32CTests
{
    [Theory]
    [InlineData(0), InlineData(9), InlineData(12_287), InlineData(12_288), InlineData(12_289), InlineData(100_003)]
    public void Inputs_of_any_length_have_the_checksum_of_the_definition(int length)
    {
        var bytes = new byte[length];
        new Random(length).NextBytes(bytes);

        Assert.Equal(BitByBit(bytes), Crc32C.Of(bytes));
        Assert.Equal(BitByBit(bytes), Crc32C.Of(bytes.AsSpan(0, length / 7), bytes.AsSpan(length / 7)));
    }

    private static uint BitByBit(byte[] bytes) => ~bytes.Aggregate(
        uint.MaxValue,
        (crc, next) => Enumerable.Range(0, 8)
            .Aggregate(crc ^ next, (rest, _) => (rest >> 1) ^ ((rest & 1) * 0x82F63B78)));
}
