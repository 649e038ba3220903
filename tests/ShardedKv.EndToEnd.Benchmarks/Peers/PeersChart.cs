using System.Globalization;
using System.Xml.Linq;

namespace ShardedKv.EndToEnd.Benchmarks.Peers;

/// <summary>Draws the store's throughput as a multiple of its peer's, with one bar for each measurement.</summary>
internal static class PeersChart
{
    private const int Width = 960;
    private const int RowHeight = 22;
    private const int Top = 56;
    private const int LabelsEnd = 400;

    /// <summary>The scale is logarithmic, so that half as fast looks as far from level as twice as fast.</summary>
    private const int LevelAt = 560;
    private const int PixelsPerDoubling = 70;
    private const double RatioMin = 0.25;
    private const double RatioMax = 8;

    private static readonly XNamespace Svg = "http://www.w3.org/2000/svg";

    public static XElement Of(IEnumerable<Row> rows)
    {
        var bars = rows.Where(row => row.Other is not null).ToList();
        var bottom = Top + (bars.Count * RowHeight);
        return Element(
            "svg", ("viewBox", $"0 0 {Width} {bottom + 10}"), ("font-family", "sans-serif"), ("font-size", 13),
            ("role", "img"), ("fill", "#222"))
            .With(Element("rect", ("width", "100%"), ("height", "100%"), ("fill", "#fff")))
            .With(Text(Width / 2, 20, "middle", "Requests per second, as a multiple of the peer's"))
            .With(new[] { RatioMin, 0.5, 1, 2, 4, RatioMax }.Select(ratio => GridLine(ratio, bottom)))
            .With(bars.Select((bar, place) => Bar(bar, bar.Other!.Store, Top + (place * RowHeight))));
    }

    private static XElement[] GridLine(double ratio, int bottom) =>
    [
        Element("path", ("d", $"M{X(ratio)} {Top - 4}V{bottom}"), ("stroke", ratio == 1 ? "#222" : "#ddd")),
        Text(X(ratio), Top - 10, "middle", string.Create(CultureInfo.InvariantCulture, $"{ratio}×")),
    ];

    private static XElement[] Bar(Row row, string peer, int y)
    {
        var (x, callers) = (X(row.Ratio), row.Callers == 1 ? "1 caller" : $"{row.Callers} callers");
        return
        [
            Text(LabelsEnd, y + 15, "end", $"{row.Workload}, {callers}"),
            Element(
                "rect", ("x", Math.Min(x, LevelAt)), ("y", y + 3), ("width", Math.Max(1, Math.Abs(x - LevelAt))),
                ("height", RowHeight - 6), ("fill", row.Ratio >= 1 ? "#2b6cb0" : "#c05621")),
            Text(
                Math.Max(x, LevelAt) + 6, y + 15, "start",
                string.Create(CultureInfo.InvariantCulture, $"{row.Ratio:0.0}× {peer}")),
        ];
    }

    private static int X(double ratio) =>
        LevelAt + (int)Math.Round(Math.Log2(Math.Clamp(ratio, RatioMin, RatioMax)) * PixelsPerDoubling);

    private static XElement Text(int x, int y, string anchor, string text) =>
        Element("text", ("x", x), ("y", y), ("text-anchor", anchor)).With(text);

    private static XElement Element(string name, params (string Name, object Value)[] attributes) =>
        new(Svg + name, attributes.Select(attribute => new XAttribute(attribute.Name, attribute.Value)));

    private static XElement With(this XElement element, object content)
    {
        element.Add(content);
        return element;
    }
}
