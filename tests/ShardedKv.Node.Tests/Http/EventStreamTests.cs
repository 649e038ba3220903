using System.IO.Pipelines;
using System.Text;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Requests;
using ShardedKv.Node.Http;

namespace ShardedKv.Node.Tests.Http;

public sealed class EventStreamTests
{
    private const int ValueBytes = 100_000;

    /// <summary>The pipe takes 64 KiB before its writer has to wait, as Kestrel's does.</summary>
    private readonly Pipe _client = new(new PipeOptions(pauseWriterThreshold: 64 * 1024, resumeWriterThreshold: 32 * 1024, useSynchronizationContext: false));

    [Fact]
    public async Task Events_wait_until_the_client_has_read_those_before_them()
    {
        using var stream = new EventStream(_client.Writer, hasValues: true);

        var telling = stream.TellAsync(Changes(10));
        var first = await _client.Reader.ReadAsync();
        Assert.InRange(first.Buffer.Length, ValueBytes, 2 * ValueBytes);
        Assert.False(telling.IsCompleted);

        var read = 0L;
        for (var part = first; ; part = await _client.Reader.ReadAsync())
        {
            read += part.Buffer.Length;
            _client.Reader.AdvanceTo(part.Buffer.End);
            if (read >= 10 * ValueBytes)
            {
                break;
            }
        }

        Assert.True(await telling);
    }

    [Fact]
    public async Task Nothing_more_is_told_to_a_client_that_is_gone()
    {
        using var stream = new EventStream(_client.Writer, hasValues: true);

        var telling = stream.TellAsync(Changes(10));
        await _client.Reader.CompleteAsync();

        Assert.False(await telling);
    }

    private static Watched Changes(int count)
    {
        var value = Encoding.ASCII.GetBytes(new string('v', ValueBytes));
        KeyChange[] changes = [.. Enumerable.Range(1, count).Select(number =>
            new KeyChange(ChangeKind.Put, Key.FromText("k"), value, new ShardMark(new ShardId(0), new Revision(number))))];
        return new Watched([.. changes], SessionToken.Empty.With(changes[^1].At));
    }
}
