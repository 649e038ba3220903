using System.Diagnostics;
using System.Globalization;

namespace ShardedKv.EndToEnd.Benchmarks.Bank;

/// <summary>What happened when. All of it goes to the log, and what the caller of the command wants to see to the console, too. A property that did not hold is told once, and kept.</summary>
internal sealed class Story(TextWriter log, TextWriter output)
{
    // One cause can have many sentences.
    private const int FaultsMax = 100;

    private readonly Lock _lock = new();
    private readonly List<string> _faults = [];
    private readonly long _began = Stopwatch.GetTimestamp();

    /// <summary>Sentences of the properties that did not hold, the first ones of many.</summary>
    public IReadOnlyList<string> Faults
    {
        get
        {
            lock (_lock)
            {
                return [.. _faults];
            }
        }
    }

    public void Note(string line) => Write(line, isShown: false);

    public void Say(string line) => Write(line, isShown: true);

    /// <param name="details">For the log.</param>
    public void DidNotHold(string sentence, params IEnumerable<string> details)
    {
        lock (_lock)
        {
            if (_faults.Count < FaultsMax)
            {
                _faults.Add(sentence);
            }

            Write($"DID NOT HOLD: {sentence}", isShown: _faults.Count < FaultsMax);
            foreach (var detail in details)
            {
                Write($"    {detail}", isShown: false);
            }
        }
    }

    private void Write(string line, bool isShown)
    {
        lock (_lock)
        {
            var since = Stopwatch.GetElapsedTime(_began).TotalSeconds;
            log.WriteLine(string.Create(CultureInfo.InvariantCulture, $"{DateTime.UtcNow:HH:mm:ss.fff} {since,7:0.0} s  {line}"));
            if (isShown)
            {
                output.WriteLine(string.Create(CultureInfo.InvariantCulture, $"{since,6:0} s  {line}"));
            }
        }
    }
}
