namespace ShardedKv.EndToEnd.Benchmarks.Raw;

/// <param name="Body">Valid until the connection reads the next response.</param>
internal readonly record struct HttpResponse(int Status, ReadOnlyMemory<byte> Body)
{
    public bool IsSuccess => Status is >= 200 and < 300;
}
