using System.Buffers;
using System.Runtime.CompilerServices;
using System.Text;
using ShardedKv.Cli.Options;
using ShardedKv.Cli.Terminal;
using ShardedKv.Core.Requests;
using ShardedKv.Http.Json;

namespace ShardedKv.Cli.Keys;

/// <summary>Rows from a file or standard input, of any number: a line of JSON each, as <c>skv scan --json</c> prints them, or one JSON list. Text as editors and shells save it: UTF-8 with a
/// mark in front or without, UTF-16 with one, and any line ends.</summary>
/// <param name="file">Null: standard input.</param>
internal sealed class RowsInput(string? file)
{
    /// <summary>Of a line. The longest value takes six signs a byte, when all of it is escaped.</summary>
    private const int LineLettersMax = 8 * 1024 * 1024;

    private readonly char[] _buffer = new char[64 * 1024];
    private readonly ArrayBufferWriter<byte> _utf8 = new();
    private (int At, int End) _read;

    /// <exception cref="UsageException">The file cannot be read, or has something else.</exception>
    public async IAsyncEnumerable<Put> ReadAsync([EnumeratorCancellation] CancellationToken cancellation)
    {
        if (file is null && !Console.IsInputRedirected)
        {
            await ErrorOutput.LineAsync("reading rows from the terminal; press Ctrl-D to finish.")
                .ConfigureAwait(false);
        }

        using var reader = Open();
        for (var number = 1; await LineAsync(reader, number, cancellation).ConfigureAwait(false) is { } line; number++)
        {
            if (line.Span.Trim() is not { IsEmpty: false } text)
            {
                continue;
            }

            if (text is "{")
            {
                var (row, lines) = await IndentedAsync(reader, number, cancellation).ConfigureAwait(false);
                yield return RowOf(row, number);
                number += lines;
                continue;
            }

            if (text[0] != '[')
            {
                yield return RowOf(line.Span, number);
                continue;
            }

            foreach (var put in await ListAsync(reader, line.ToString(), cancellation).ConfigureAwait(false))
            {
                yield return put;
            }

            yield break;
        }
    }

    private Put RowOf(ReadOnlySpan<char> line, int number)
    {
        _utf8.ResetWrittenCount();
        Encoding.UTF8.GetBytes(line, _utf8);
        return Parsed(() => ManyJson.ReadRow(_utf8.WrittenMemory, number));
    }

    private static T Parsed<T>(Func<T> read)
    {
        try
        {
            return read();
        }
        catch (FormatException failure)
        {
            throw new UsageException(failure.Message);
        }
    }

    private static UsageException Unreadable(Exception failure) => new($"The rows cannot be read: {failure.Message}"
        + (failure is DecoderFallbackException ? $". {TextInput.EncodingRemedy}" : ""));

    private StrictText Open()
    {
        try
        {
            return new StrictText(file is null ? Console.OpenStandardInput() : File.OpenRead(file));
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw Unreadable(failure);
        }
    }

    /// <summary>Reads the rest of an object that has its braces on lines of their own, as jq prints it.</summary>
    /// <returns>The whole object, and the number of lines after its first.</returns>
    private async Task<(string Row, int Lines)> IndentedAsync(
        StrictText reader, int first, CancellationToken cancellation)
    {
        var (row, lines) = (new StringBuilder("{"), 0);
        while (await LineAsync(reader, first + ++lines, cancellation).ConfigureAwait(false) is { } line)
        {
            if (row.Append('\n').Append(line).Length > LineLettersMax)
            {
                throw new UsageException(
                    $"The row at line {first} is too long: the limit is {LineLettersMax} characters.",
                    ExitCode.Refused);
            }

            if (line.Span.Trim() is "}")
            {
                break;
            }
        }

        return (row.ToString(), lines);
    }

    /// <param name="first">Its first line.</param>
    private async Task<IEnumerable<Put>> ListAsync(StrictText reader, string first, CancellationToken cancellation)
    {
        var text = new StringBuilder(first);
        while (await FillAsync(reader, cancellation).ConfigureAwait(false))
        {
            text.Append(_buffer, _read.At, _read.End - _read.At);
            _read = default;
            if (text.Length > ManyJson.PutsTextBytesMax)
            {
                throw new UsageException(
                    $"The list is too long: the limit is {ManyJson.PutsTextBytesMax} bytes. "
                    + "For larger input, write one row per line without a list around them.",
                    ExitCode.Refused);
            }
        }

        return Parsed(() => ManyJson.ReadPuts(Encoding.UTF8.GetBytes(text.ToString()))).Puts;
    }

    /// <returns>It is valid until the next call. Null: there is none left.</returns>
    private async ValueTask<ReadOnlyMemory<char>?> LineAsync(
        StrictText reader, int number, CancellationToken cancellation)
    {
        StringBuilder? line = null;
        while (await FillAsync(reader, cancellation).ConfigureAwait(false))
        {
            var rest = _buffer.AsMemory(_read.At, _read.End - _read.At);
            var end = rest.Span.IndexOf('\n');
            var text = end < 0 ? rest : rest[..end];
            _read.At += end < 0 ? text.Length : end + 1;
            if (end >= 0)
            {
                return line?.Append(text).ToString().AsMemory() ?? text;
            }

            line = (line ?? new StringBuilder()).Append(text);
            if (line.Length > LineLettersMax)
            {
                throw new UsageException(
                    $"Line {number} is too long: the limit is {LineLettersMax} characters.", ExitCode.Refused);
            }
        }

        return line?.ToString().AsMemory();
    }

    /// <returns>False: the end.</returns>
    private async ValueTask<bool> FillAsync(StrictText reader, CancellationToken cancellation)
    {
        if (_read.At < _read.End)
        {
            return true;
        }

        try
        {
            // A terminal's read cannot be cancelled: it is left behind.
            _read = (0, await reader.ReadAsync(_buffer, cancellation).AsTask().WaitAsync(cancellation).ConfigureAwait(false));
            return _read.End > 0;
        }
        catch (Exception failure) when (failure is IOException or DecoderFallbackException)
        {
            throw Unreadable(failure);
        }
    }
}
