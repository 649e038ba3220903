using System.Buffers.Text;
using System.Globalization;
using System.Text;
using ShardedKv.Core.Keys;
using ShardedKv.Core.Meta;
using ShardedKv.Core.Objects;
using ShardedKv.Core.Requests;
using ShardedKv.TestKit;
using ShardedKv.Testing.Servers;

namespace ShardedKv.Client.Tests.LargeValues;

public enum Api
{
    Embedded,
    Client,
    Http,
}

/// <summary>Writes and reads values of one size through one API of a new store, and records the replies in a form that
/// does not depend on the size. Values are named by a letter, and revisions by the order in which they
/// appear.</summary>
internal sealed class ValueStory : IAsyncDisposable
{
    private static readonly string[] Headers = ["Expires-In", "Cache-Control", "Retry-After"];

    private readonly Api _api;
    private readonly int _bytes;
    private readonly ManualTime _time = new();
    private readonly StoreInProcess _node;
    private readonly HttpClient _http;
    private readonly KvClient _client;
    private readonly List<long> _revisions = [];

    private ValueStory(Api api, int bytes, StoreInProcess node)
    {
        (_api, _bytes, _node) = (api, bytes, node);
        node.Region = Region = new KvTestRegion(_time);
        _http = new HttpClient { BaseAddress = node.Address };
        _client = new KvClient(new KvClientOptions([node.Address]));
    }

    public KvTestRegion Region { get; }

    /// <summary>The key that all requests are for.</summary>
    public Key Key { get; } = Key.FromText("k");

    /// <summary>Of each reply: its kind, which is the same in every API, and everything else that it says.</summary>
    public List<(string Kind, string Details)> Replies { get; } = [];

    /// <summary>The last one that a reply has named.</summary>
    public Revision Revision { get; private set; }

    public IKvStore Store => _api == Api.Embedded ? Region : _client.Store;

    public static async Task<ValueStory> StartAsync(Api api, int bytes)
    {
        var story = new ValueStory(api, bytes, await StoreInProcess.StartAsync(1));

        // A shard that was never written to gives no session token, and parts may be written to any shard.
        await story.Region.AskAsync(new Put(Key.FromText("{k} and its shard"), default));
        return story;
    }

    public void Pass(TimeSpan time) => _time.Add(time);

    public byte[] Value(char name) => Enumerable.Repeat((byte)name, _bytes).ToArray();

    public Task PutAsync(char name, string? id = null, ObjectPut? with = null) => PutAsync(Value(name), id, with);

    public async Task PutAsync(byte[] value, string? id = null, ObjectPut? with = null)
    {
        with ??= new ObjectPut();
        if (_api != Api.Http)
        {
            var named = with with { Id = id is null ? null : RequestId.FromText(id) };
            await NoteAsync(await Store.PutObjectAsync(Key, new MemoryStream(value), named));
            return;
        }

        var query = with.ExpiresAfter is { } after ? $"?expires-after={(long)after.TotalMilliseconds}ms" : "";
        if (with.Condition is IfValue expected)
        {
            query += $"{(query == "" ? '?' : '&')}if-value={Base64Url.EncodeToString(expected.Value.Span)}";
        }

        await SendAsync(
            HttpMethod.Put, query, value,
            ("Idempotency-Key", id),
            ("Lock-Token", with.Holding?.ToString()),
            ("If-None-Match", with.Condition is IfAbsent ? "*" : null),
            ("If-Match",
                with.Condition switch { IfPresent => "*", IfRevision at => $"\"{at.Revision.Value}\"", _ => null }));
    }

    public async Task GetAsync(LockToken? holding = null)
    {
        if (_api == Api.Http)
        {
            await SendAsync(HttpMethod.Get, "", null, ("Lock-Token", holding?.ToString()));
        }
        else
        {
            await AskAsync(new Get(Key) { Holding = holding });
        }
    }

    public async Task AskAsync(KvRequest request) => await NoteAsync(await Store.AskAsync(request));

    /// <param name="headers">Those with null are left out.</param>
    public async Task SendAsync(
        HttpMethod method, string query, byte[]? body, params (string Name, string? Value)[] headers)
    {
        using var request = new HttpRequestMessage(method, $"v1/kv/{Key}{query}");
        request.Content = body is null ? null : new ByteArrayContent(body);
        foreach (var (name, value) in headers.Where(header => header.Value is not null))
        {
            request.Headers.TryAddWithoutValidation(name, value);
        }

        using var response = await _http.SendAsync(request);
        var content = await response.Content.ReadAsByteArrayAsync();
        var details = new StringBuilder($"{(int)response.StatusCode}");
        if (response.Headers.ETag is { } tag)
        {
            var revision = new Revision(long.Parse(tag.Tag.Trim('"'), CultureInfo.InvariantCulture));
            details.Append(' ').Append(NameOf(revision));
        }

        foreach (var name in Headers.Where(response.Headers.Contains))
        {
            details.Append(CultureInfo.InvariantCulture, $" {name}={response.Headers.GetValues(name).Single()}");
        }

        details.Append(response.Headers.Contains("Session-Token") ? " with a session token" : "");
        var kind = (int)response.StatusCode switch
        {
            200 => method == HttpMethod.Head ? "there" : NameOf(content),
            204 => "done",
            304 => "not-modified",
            _ => ProblemOf(content, details),
        };
        Replies.Add((kind, details.ToString()));
    }

    public async Task NoteAsync(KvReply reply) => Replies.Add(reply switch
    {
        Done done => ("done", NameOf(done.Revision)),
        Found found => (await ReadAsync(found.Value), $"{NameOf(found.Revision)} {found.ExpiresIn}"),
        NotFound => ("not-found", ""),
        ConditionFailed { Current: var current } =>
            ("condition-failed", current is null ? "absent" : $"{NameOf(current.Revision)} {current.Value?.Length}"),
        Rejected { Reason: RejectReason.RequestIdReused } => ("idempotency-key-reused", ""),
        Rejected { Reason: RejectReason.LockLost } => ("lock-lost", ""),
        Rejected { Reason: RejectReason.NotANumber } => ("not-a-number", ""),
        TransactionDone done =>
            (done.Conflict is null ? "then" : "else", string.Join(' ', done.Replies.Select(one => one.GetType().Name))),
        _ => (reply.GetType().Name, reply.ToString()),
    });

    /// <summary>The name of the value that a key's stored bytes stand for.</summary>
    public async Task<string> ReadAsync(ReadOnlyMemory<byte> stored)
    {
        await using var content = Store.Open(stored);
        using var copy = new MemoryStream();
        await content.CopyToAsync(copy);
        return NameOf(copy.ToArray());
    }

    public string NameOf(byte[] value) => value.Length == _bytes && !value.AsSpan().ContainsAnyExcept(value[0])
        ? $"{(char)value[0]}"
        : $"{value.Length} bytes";

    public async ValueTask DisposeAsync()
    {
        _client.Dispose();
        _http.Dispose();
        await _node.DisposeAsync();
    }

    private static string ProblemOf(byte[] content, StringBuilder details)
    {
        using var problem = System.Text.Json.JsonDocument.Parse(content);
        details.Append(' ').AppendJoin(',', problem.RootElement.EnumerateObject().Select(member => member.Name));
        return problem.RootElement.GetProperty("type").GetString()!.Split(':')[^1];
    }

    private string NameOf(Revision revision)
    {
        Revision = revision;
        if (!_revisions.Contains(revision.Value))
        {
            _revisions.Add(revision.Value);
        }

        return $"r{_revisions.IndexOf(revision.Value)}";
    }

    private sealed class ManualTime : TimeProvider
    {
        private long _passed;

        public override long TimestampFrequency => TimeSpan.TicksPerSecond;

        public override long GetTimestamp() => Interlocked.Read(ref _passed);

        public void Add(TimeSpan time) => Interlocked.Add(ref _passed, time.Ticks);
    }
}
