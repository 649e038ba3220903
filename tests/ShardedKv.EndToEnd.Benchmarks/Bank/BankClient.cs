using System.Diagnostics;
using System.Globalization;

namespace ShardedKv.EndToEnd.Benchmarks.Bank;

/// <summary>Asks a node, and another one as well when it is silent or cannot answer; stays with the one that answers. So no wait is that for a node that is gone. What writes has to have an
/// Idempotency-Key.</summary>
/// <param name="first">The node that it begins with.</param>
/// <param name="over">Nobody waits for answers any more.</param>
internal sealed class BankClient(IReadOnlyList<Uri> nodes, int first, Waits waits, CancellationToken over) : IDisposable
{
    private const int AskedMax = 3;

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(20);

    private readonly HttpClient _http = NodeHttp.Client(Timeout.InfiniteTimeSpan);
    private int _node = first;

    /// <summary>Attempts beyond the first ones.</summary>
    public int Repeated { get; private set; }

    /// <exception cref="OperationCanceledException">Nobody waits any more.</exception>
    public async Task<BankAnswer> AskAsync(BankRequest request)
    {
        var wait = waits.Begin(request.What, request.WaitMax);
        using var answered = CancellationTokenSource.CreateLinkedTokenSource(over);
        try
        {
            var asked = new List<Task<(int Node, BankAnswer? Answer)>>();
            for (var deadline = request.FirstDeadline ?? request.Deadline; ; deadline = request.Deadline)
            {
                asked.Add(TryAsync(request, _node, deadline, wait, answered.Token));
                _node = (_node + 1) % nodes.Count;
                var silence = asked.Count < AskedMax ? request.Silence : Timeout.InfiniteTimeSpan;
                if (await Task.WhenAny(Task.WhenAny(asked), Task.Delay(silence, answered.Token)) is Task<Task<(int Node, BankAnswer? Answer)>> some)
                {
                    var one = await some;
                    var (node, answer) = await one;
                    if (answer is not null)
                    {
                        _node = node;
                        waits.End(wait);
                        return answer;
                    }

                    asked.Remove(one);
                    await Task.Delay(Pause, over);
                }

                over.ThrowIfCancellationRequested();
                Repeated++;
            }
        }
        finally
        {
            await answered.CancelAsync();
        }
    }

    public void Dispose() => _http.Dispose();

    /// <returns>Without an answer where it has to be asked again.</returns>
    private async Task<(int Node, BankAnswer? Answer)> TryAsync(BankRequest request, int node, TimeSpan deadline, Waits.Wait wait, CancellationToken answered)
    {
        var began = Stopwatch.GetTimestamp();
        string word;
        try
        {
            using var message = new HttpRequestMessage(request.Method, new Uri(nodes[node], $"{request.Target}?timeout={deadline.TotalMilliseconds}ms"))
            {
                Content = request.Body is null ? null : new StringContent(request.Body),
            };
            foreach (var (name, value) in request.Headers)
            {
                message.Headers.Add(name, value);
            }

            using var late = CancellationTokenSource.CreateLinkedTokenSource(answered);
            late.CancelAfter(deadline + request.Silence);
            using var response = await _http.SendAsync(message, late.Token);
            var answer = new BankAnswer(response.StatusCode, await response.Content.ReadAsStringAsync(late.Token));
            if (request.IsOver(answer))
            {
                return (node, answer);
            }

            word = $"{answer}";
        }
        catch (Exception failure) when (failure is HttpRequestException or OperationCanceledException or IOException)
        {
            word = failure is OperationCanceledException ? "no answer" : failure.Message;
        }

        wait.Hear(string.Create(CultureInfo.InvariantCulture, $"{nodes[node].Host} in {Stopwatch.GetElapsedTime(began).TotalSeconds:0.00} s: {word}"));
        return (node, null);
    }
}
