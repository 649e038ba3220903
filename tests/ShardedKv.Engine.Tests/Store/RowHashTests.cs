using ShardedKv.Engine.Store;

namespace ShardedKv.Engine.Tests.Store;

public sealed class RowHashTests
{
    [Theory, InlineData(9), InlineData(17)]
    public void A_header_and_a_value_have_the_hash_of_their_row(int headerBytes)
    {
        for (var length = headerBytes; length < 60; length++)
        {
            var row = new byte[length];
            new Random(length).NextBytes(row);

            Assert.Equal(
                RowHash.Of("key"u8, row), RowHash.Of("key"u8, row.AsSpan(0, headerBytes), row.AsSpan(headerBytes)));
        }
    }
}
