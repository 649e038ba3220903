using System.Net.ServerSentEvents;

namespace ShardedKv.Node.Tests.Fakes;

/// <summary>A stream of server-sent events as a browser's EventSource opens and reads it.</summary>
internal sealed class Events : IDisposable
{
    private static readonly TimeSpan TimeMax = TimeSpan.FromSeconds(20);

    private readonly HttpClient _http;
    private readonly HttpResponseMessage _response;
    private readonly CancellationTokenSource _time = new(TimeMax);
    private readonly SseParser<string> _parser;
    private readonly IAsyncEnumerator<SseItem<string>> _items;

    private Events(HttpClient http, HttpResponseMessage response, Stream body)
    {
        (_http, _response, _parser) = (http, response, SseParser.Create(body));
        _items = _parser.EnumerateAsync(_time.Token).GetAsyncEnumerator();
    }

    public HttpResponseMessage Response => _response;

    /// <summary>What the browser would come back with.</summary>
    public string LastId => _parser.LastEventId;

    public static async Task<Events> OpenAsync(Uri node, string query = "", string? lastId = null)
    {
        var http = new HttpClient { BaseAddress = node, Timeout = TimeMax };
        using var request = new HttpRequestMessage(HttpMethod.Get, "/v1/watch" + query);
        request.Headers.Add("Accept", "text/event-stream");
        if (lastId is not null)
        {
            request.Headers.Add("Last-Event-ID", lastId);
        }

        var response = await http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
        return new Events(http, response, await response.Content.ReadAsStreamAsync());
    }

    /// <returns>Null: the stream has ended in order.</returns>
    public async Task<(string Event, string Data)?> NextAsync() => await _items.MoveNextAsync() ? (_items.Current.EventType, _items.Current.Data) : null;

    public void Dispose()
    {
        _response.Dispose();
        _http.Dispose();
        _time.Dispose();
    }
}
