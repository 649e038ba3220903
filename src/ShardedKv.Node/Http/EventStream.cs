using System.Buffers;
using System.IO.Pipelines;
using System.Text;
using System.Text.Json;
using ShardedKv.Core.Requests;
using ShardedKv.Http.Json;
using ShardedKv.Http.Problems;

namespace ShardedKv.Node.Http;

/// <summary>The events of a watch as a browser's EventSource reads them. What the client does not take waits with the watch, and not in memory.</summary>
internal sealed class EventStream(PipeWriter body, bool hasValues) : IDisposable
{
    /// <summary>What an EventSource sends as Last-Event-ID when it comes again after <see cref="CompactedAsync"/>, though nobody has told it to end.</summary>
    public const string EndId = "compacted";

    /// <summary>Of events that go out together, about: they end with the one that reaches it.</summary>
    private const int SentBytesMax = 32 * 1024;

    /// <summary>Kept of the memory of each stream for its next events.</summary>
    private const int SpareBytesMax = 2 * SentBytesMax;

    /// <summary>What was written last for a watcher: a thousand others may be told the same at this moment.</summary>
    private static WrittenNews? _written;

    private readonly Utf8JsonWriter _json = new(Stream.Null, ReadableJson.WriterOptions);
    private ArrayBufferWriter<byte> _text = new();

    /// <summary>Where the client would go on.</summary>
    private SessionToken _told = SessionToken.Empty;

    /// <returns>False: the client is gone. So do all others.</returns>
    public Task<bool> BeginAsync(SessionToken from)
    {
        // Browsers wait for some seconds by themselves; a node that restarts is away from its clients for less.
        _text.Write("retry: 1000\n"u8);
        WriteId(from);
        _text.Write("event: begun\ndata: {}\n\n"u8);
        return SendAsync();
    }

    public async Task<bool> TellAsync(Watched news)
    {
        if (news.Changes.IsEmpty)
        {
            if (news.Next.Equals(_told))
            {
                return await BeatAsync().ConfigureAwait(false);
            }

            // An id without data is no event, and all the same where the client goes on: other keys have changed.
            WriteId(news.Next);
            _text.Write("\n"u8);
        }

        if (_written is { } written && ReferenceEquals(written.News, news) && written.HasValues == hasValues)
        {
            _told = news.Next;
            _text.Write(written.Text);
            return await SendAsync().ConfigureAwait(false);
        }

        var isWhole = true;
        for (var (i, at) = (0, _told); i < news.Changes.Length; i++)
        {
            // Behind the last one, all shards are where the answer says.
            at = i + 1 < news.Changes.Length ? at.With(news.Changes[i].At) : news.Next;
            WriteId(at);
            _text.Write("event: change\ndata: "u8);
            _json.Reset(_text);
            WatchJson.Write(_json, news.Changes[i], hasValues);
            _json.Flush();
            _text.Write("\n\n"u8);
            if (_text.WrittenCount >= SentBytesMax && i + 1 < news.Changes.Length)
            {
                isWhole = false;
                if (!await SendAsync().ConfigureAwait(false))
                {
                    return false;
                }
            }
        }

        _written = isWhole && news.Changes.Length == 1 ? new WrittenNews(news, hasValues, _text.WrittenSpan.ToArray()) : _written;
        return await SendAsync().ConfigureAwait(false);
    }

    /// <summary>A comment, so that nobody between takes the connection for dead.</summary>
    public Task<bool> BeatAsync()
    {
        _text.Write(":\n\n"u8);
        return SendAsync();
    }

    /// <summary>Tells the client that it cannot resume with its token.</summary>
    public Task<bool> CompactedAsync(Problem why)
    {
        _text.Write(Encoding.ASCII.GetBytes($"id: {EndId}\nevent: compacted\ndata: "));
        _text.Write(why.Body.Span);
        _text.Write("\n\n"u8);
        return SendAsync();
    }

    /// <inheritdoc />
    public void Dispose() => _json.Dispose();

    private void WriteId(SessionToken token)
    {
        _told = token;
        _text.Write("id: "u8);
        Encoding.ASCII.GetBytes(token.ToText(), _text);
        _text.Write("\n"u8);
    }

    /// <param name="News">Of a single change: the ids of several follow from where their client was.</param>
    private sealed record WrittenNews(Watched News, bool HasValues, byte[] Text);

    /// <summary>Waits as long as the client does not read.</summary>
    private async Task<bool> SendAsync()
    {
        var sent = await body.WriteAsync(_text.WrittenMemory).ConfigureAwait(false);
        _text.ResetWrittenCount();
        _text = _text.Capacity <= SpareBytesMax ? _text : new ArrayBufferWriter<byte>();
        return !sent.IsCompleted && !sent.IsCanceled;
    }
}
