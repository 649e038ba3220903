using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;
using Hocon;

namespace ShardedKv.Node.Settings;

/// <summary>Decodes a node's file and its includes, and refuses values that have invalid bytes.</summary>
/// <remarks>Such bytes do no harm in a comment, and only the parser knows what is one. So each is replaced by a mark
/// that says where it stood, and the marks are looked for in what was parsed.</remarks>
internal sealed partial class SettingsDecoder
{
    /// <summary>Unicode reserves it for a program's internal use.</summary>
    private const string Mark = "\uFDD0";

    private readonly List<string> _faults = [];

    /// <summary>Decodes UTF-8, or the encoding that a byte order mark names.</summary>
    public string Decode(string file, byte[] bytes)
    {
        using var reader = new StreamReader(new MemoryStream(bytes));
        _ = reader.Peek();
        var encoding = Encoding.GetEncoding(
            reader.CurrentEncoding.CodePage, EncoderFallback.ExceptionFallback, new DecoderReplacementFallback(Mark));
        var lines = encoding.GetString(bytes).TrimStart('\uFEFF').Split('\n');
        for (var i = 0; i < lines.Length; i++)
        {
            if (lines[i].Contains(Mark, StringComparison.Ordinal))
            {
                lines[i] = lines[i].Replace(Mark, $"{Mark}{_faults.Count}{Mark}", StringComparison.Ordinal);
                _faults.Add($"The file {file} is invalid: line {i + 1} has bytes that are not "
                    + $"{encoding.WebName.ToUpperInvariant()}. Save the file as UTF-8. If a node has already used a "
                    + "path on that line, its files are under a name with \uFFFD for those bytes; rename them first.");
            }
        }

        return string.Join('\n', lines);
    }

    /// <exception cref="NodeSettingsException">The text has a mark.</exception>
    public void Check(string text)
    {
        if (_faults.Count > 0 && Marked().Match(text) is { Success: true } found)
        {
            throw new NodeSettingsException(_faults[int.Parse(found.Groups[1].Value, CultureInfo.InvariantCulture)]);
        }
    }

    /// <exception cref="NodeSettingsException">A value has a mark.</exception>
    public HoconRoot Check(HoconRoot root)
    {
        foreach (var text in _faults.Count > 0 ? SettingsWarnings.Texts(root.Value) : [])
        {
            Check(text);
        }

        return root;
    }

    [GeneratedRegex($"{Mark}([0-9]+){Mark}")]
    private static partial Regex Marked();
}
