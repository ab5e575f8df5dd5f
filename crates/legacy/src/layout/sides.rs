//! Lays out the clients: producers on the left, consumers on the right inside their groups' brackets, and the running
//! tool.

use super::Layout;
use std::sync::Arc;
use terrarium_base::SortedMap;
use terrarium_model::scene::{GroupView, HostView, Process, Role, Scene};
use terrarium_model::stage::Rect;

/// A client's box.
#[derive(Clone, Debug, PartialEq)]
pub struct ClientBox {
    pub host: u32,
    pub name: Arc<str>,
    pub role: Role,
    pub card: Rect,
    pub density: Density,
}

impl ClientBox {
    /// The distance from the top of an application process's box to its first task.
    pub const TASKS_TOP: f64 = 21.0;
    /// The height of a task's row.
    pub const TASK_ROW: f64 = 15.0;
}

/// How much of a client there's room to show.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Density {
    Full,
    /// Its name and one line.
    Folded,
    /// One line.
    Row,
    /// A tile with the end of its name. Several fit on a line.
    Tile,
}

/// A group's bracket.
#[derive(Clone, Debug, PartialEq)]
pub struct GroupBox {
    pub id: Arc<str>,
    /// The bracket around the consumers that are configured to use the group.
    pub frame: Rect,
    /// The header above them, with the group's name and state.
    pub head: Rect,
}

/// The host, name, and role of each client on one side.
pub(super) type Side = Vec<(u32, Arc<str>, Role)>;

/// Clients that are drawn together: either one group's consumers, or clients without a group.
#[derive(Debug, Default)]
pub(super) struct Cluster {
    pub(super) group: Option<Arc<str>>,
    pub(super) clients: Side,
    /// For an application, the number of tasks that each box has room for.
    pub(super) tasks: Option<usize>,
}

/// The width left of the gutter: the margin and the producers.
pub(super) const LEFT: f64 = MARGIN + PRODUCER_W;

/// The width right of the gutter: the consumers, their bracket, and the margin.
pub(super) const RIGHT: f64 = BRACKET + CONSUMER_W + BRACKET + 10.0;

const MARGIN: f64 = 13.0;

const PRODUCER_W: f64 = 92.0;

const CONSUMER_W: f64 = 147.0;

/// The padding between a bracket and its boxes.
const BRACKET: f64 = 8.0;

/// The height of a group's header, with its name and state.
const GROUP_HEAD: f64 = 38.0;

/// The total number of task rows across an application's boxes.
const TASK_ROWS: usize = 14;

/// The minimum gap between `Cluster`s.
const APART: f64 = 14.0;

/// The height reserved below a side for the count of clients that didn't fit.
const MORE: f64 = 20.0;

impl Density {
    /// Returns the density for a side with `count` clients.
    fn of(count: usize) -> Self {
        match count {
            0..=4 => Self::Full,
            5..=8 => Self::Folded,
            9..=20 => Self::Row,
            _ => Self::Tile,
        }
    }

    /// Returns the maximum number of lines of boxes on a side. The remaining clients appear as a count.
    fn most(self) -> usize {
        match self {
            Self::Full | Self::Folded => 8,
            Self::Row => 20,
            Self::Tile => 26,
        }
    }

    /// Returns how many boxes for this role fit on a line.
    fn per_line(self, role: Role) -> usize {
        match (self, role) {
            (Self::Tile, role) if role.reads() => 6,
            (Self::Tile, _) => 4,
            _ => 1,
        }
    }

    /// Returns the height of a box.
    fn height(self, grouped: bool) -> f64 {
        match self {
            Self::Full if grouped => 52.0,
            Self::Full => 76.0,
            Self::Folded => 38.0,
            Self::Row => 17.0,
            Self::Tile => 15.0,
        }
    }

    /// Returns the minimum gap between boxes within a `Cluster`.
    fn gap(self) -> f64 {
        match self {
            Self::Full => 8.0,
            Self::Folded => 6.0,
            Self::Row | Self::Tile => 3.0,
        }
    }
}

impl Cluster {
    fn alone(client: (u32, Arc<str>, Role)) -> Self {
        Self { clients: vec![client], ..Self::default() }
    }

    fn box_height(&self, density: Density) -> f64 {
        match self.tasks {
            Some(rows) if density <= Density::Folded => ClientBox::TASKS_TOP + rows as f64 * ClientBox::TASK_ROW + 3.0,
            _ => density.height(self.group.is_some()),
        }
    }

    fn per_line(&self, density: Density) -> usize {
        self.clients.first().map_or(1, |(.., role)| density.per_line(*role))
    }

    fn lines(&self, density: Density) -> usize {
        self.clients.len().div_ceil(self.per_line(density))
    }

    /// Returns how many lines of tiles the header displaces.
    fn head_lines(&self, density: Density) -> usize {
        if density == Density::Tile && self.group.is_some() { 3 } else { 0 }
    }

    fn height(&self, density: Density) -> f64 {
        let n = self.lines(density) as f64;
        let boxes = (n * (self.box_height(density) + density.gap()) - density.gap()).max(0.0);
        if self.group.is_some() { GROUP_HEAD + boxes + if n > 0.0 { BRACKET } else { 0.0 } } else { boxes }
    }
}

/// Returns the widths of the gutters to the left and right of the rows.
pub(super) fn gutters(width: f64) -> (f64, f64) {
    let extra = ((width - 1076.0) * 0.08).clamp(-8.0, 40.0);
    (72.0 + extra, 80.0 + extra)
}

/// The clients on one side that have a box, and the number that don't.
pub(super) struct Clients {
    pub(super) clusters: Vec<Cluster>,
    pub(super) density: Density,
    more: usize,
}

pub(super) struct Sides {
    pub(super) left: Clients,
    pub(super) right: Clients,
}

impl Sides {
    pub(super) fn of(scene: &Scene) -> Self {
        // A producer that also consumes is drawn with its group.
        let own = scene.producers.iter().filter(|(_, producer)| !scene.role(producer.host).is_some_and(Role::reads));
        let left = own.map(|(name, p)| (p.host, name.clone(), Role::Producer));
        let left = left.chain(crashed(scene, |role| role == Role::Producer));
        let registry = scene.registry.iter().map(|it| (it.host, scene.host_name(it.host), Role::Registry));
        let left = left.chain(registry);
        let alone = |client| Cluster::alone(client);
        Self { left: Clients::of(left.map(alone).collect()), right: Clients::of(consumers(scene)) }
    }

    /// Returns the height of the taller side.
    pub(super) fn height(&self) -> f64 {
        self.left.height().max(self.right.height())
    }

    /// Places everything next to `body`, the area of the rows.
    pub(super) fn place(&self, out: &mut Layout, scene: &Scene, body: Rect) {
        let left = Rect::new(MARGIN, body.y, PRODUCER_W, body.h);
        let right = Rect::new(out.width - RIGHT + BRACKET, body.y, CONSUMER_W, body.h);
        for (n, (side, area)) in [(&self.left, left), (&self.right, right)].into_iter().enumerate() {
            out.more_clients[n] = (side.place(out, area), side.more);
        }
        // Tools run one at a time, and the newest running one goes above the producers.
        if let Some((host, view)) = scene.tools().last() {
            let card = Rect::new(left.x, left.y - 34.0, left.w, 28.0);
            let (name, density) = (view.name.clone(), Density::Folded);
            out.clients.push(ClientBox { host, name, role: Role::Tool, card, density });
        }
    }
}

/// Returns the clients that crashed and haven't been restarted. Their boxes remain, just as brokers' rows do.
fn crashed(scene: &Scene, is_it: fn(Role) -> bool) -> impl Iterator<Item = (u32, Arc<str>, Role)> + '_ {
    let down = move |host: &&HostView| is_it(host.role) && host.process == Process::Crashed;
    scene.hosts.iter().filter(move |(_, host)| down(host)).map(|(id, host)| (*id, host.name.clone(), host.role))
}

/// Returns the groups with their consumers, followed by the standalone consumers.
///
/// A group with no simulated consumers still gets a bracket, because it has committed offsets and may have external
/// members.
fn consumers(scene: &Scene) -> Vec<Cluster> {
    let mut groups: SortedMap<&Arc<str>, Side> = scene.groups.keys().map(|id| (id, Side::new())).collect();
    let mut alone = Vec::new();
    for (name, view) in &scene.consumers {
        let client = (view.host, name.clone(), scene.role(view.host).unwrap_or(Role::Consumer));
        match &view.group {
            Some(id) => groups.entry(id).or_default().push(client),
            None => alone.push(Cluster::alone(client)),
        }
    }
    for client in crashed(scene, Role::reads).filter(|(host, ..)| !scene.processes.contains_key(host)) {
        // A crashed consumer stays in its group until its session expires.
        let member = |group: &GroupView| group.members.iter().any(|member| member.client == client.1);
        // A program chooses its own client ID, so match on its group instead.
        let own = scene.hosts.get(&client.0).and_then(|host| host.program.as_ref()?.group.as_ref());
        match scene.groups.iter().find(|(id, group)| member(group) || own == Some(*id)) {
            Some((id, _)) => groups.entry(id).or_default().push(client),
            None => alone.push(Cluster::alone(client)),
        }
    }
    // An application takes over the bracket of the group with the same name.
    let mut applications = Vec::new();
    for it in scene.applications() {
        let client = |(host, _): &(u32, _)| (*host, scene.host_name(*host), Role::Application(it.kind));
        let clients: Side = it.processes.iter().map(client).chain(groups.remove(it.name).unwrap_or_default()).collect();
        let most = it.processes.iter().map(|(_, report)| report.tasks.len()).max().unwrap_or(0);
        let tasks = Some(most.min(TASK_ROWS / clients.len()).max(2));
        applications.push(Cluster { group: Some(it.name.clone()), clients, tasks });
    }
    let cluster = |(id, clients): (&Arc<str>, Side)| Cluster { group: Some(id.clone()), clients, tasks: None };
    applications.into_iter().chain(groups.into_iter().map(cluster)).chain(alone).collect()
}

impl Clients {
    fn of(mut clusters: Vec<Cluster>) -> Self {
        let count = |clusters: &[Cluster]| clusters.iter().map(|cluster| cluster.clients.len().max(1)).sum::<usize>();
        let all = count(&clusters);
        let density = Density::of(all);
        if density == Density::Tile {
            // Clients without a group share lines.
            let (grouped, alone): (Vec<_>, Vec<_>) = clusters.into_iter().partition(|cluster| cluster.group.is_some());
            let clients: Side = alone.into_iter().flat_map(|cluster| cluster.clients).collect();
            let alone = Some(Cluster { clients, ..Cluster::default() }).filter(|cluster| !cluster.clients.is_empty());
            clusters = grouped.into_iter().chain(alone).collect();
        }
        // Drop a group's bracket if none of its consumers fit.
        let mut room = density.most();
        clusters.retain_mut(|cluster| {
            let lines = room.saturating_sub(cluster.head_lines(density));
            cluster.clients.truncate(lines * cluster.per_line(density));
            room = lines.saturating_sub(cluster.lines(density).max(1));
            lines > 0
        });
        let more = all - count(&clusters);
        Self { clusters, density, more }
    }

    pub(super) fn iter(&self) -> impl Iterator<Item = &(u32, Arc<str>, Role)> {
        self.clusters.iter().flat_map(|cluster| &cluster.clients)
    }

    fn spare(&self) -> f64 {
        if self.more > 0 { MORE } else { 0.0 }
    }

    /// Returns the total height of the clusters, excluding the gaps between them.
    fn heights(&self) -> f64 {
        self.clusters.iter().map(|cluster| cluster.height(self.density)).sum()
    }

    fn least_gap(&self) -> f64 {
        let grouped = self.clusters.iter().any(|cluster| cluster.group.is_some());
        if grouped { APART } else { self.density.gap().max(3.0) + 2.0 }
    }

    fn height(&self) -> f64 {
        let gaps = self.clusters.len().saturating_sub(1) as f64;
        self.heights() + gaps * self.least_gap() + self.spare()
    }

    /// Spreads the clusters over `area` and returns the space below them.
    fn place(&self, out: &mut Layout, area: Rect) -> Rect {
        let n = self.clusters.len() as f64;
        let free = area.h - self.spare() - self.heights();
        let gap = (free / (n + 0.8)).clamp(self.least_gap(), 59.0);
        let total = self.heights() + (n - 1.0).max(0.0) * gap;
        let mut y = area.y + ((area.h - self.spare() - total) / 2.0).max(0.0);
        for cluster in &self.clusters {
            self.cluster(out, cluster, Rect::new(area.x, y, area.w, cluster.height(self.density)));
            y += cluster.height(self.density) + gap;
        }
        Rect::new(area.x, y - gap + 4.0, area.w, 14.0)
    }

    fn cluster(&self, out: &mut Layout, cluster: &Cluster, area: Rect) {
        let grouped = cluster.group.is_some();
        let (h, pitch) = (cluster.box_height(self.density), cluster.box_height(self.density) + self.density.gap());
        let first = area.y + if grouped { GROUP_HEAD } else { 0.0 };
        let per_line = cluster.per_line(self.density);
        let across = (area.w + self.density.gap()) / per_line as f64;
        for (n, (host, name, role)) in cluster.clients.iter().enumerate() {
            let (line, place) = ((n / per_line) as f64, (n % per_line) as f64);
            let w = across - self.density.gap();
            let card = Rect::new(area.x + place * across, first + line * pitch, w, h);
            let (name, density) = (name.clone(), self.density);
            out.clients.push(ClientBox { host: *host, name, role: *role, card, density });
        }
        if let Some(id) = &cluster.group {
            let frame = Rect::new(area.x - BRACKET, area.y, area.w + 2.0 * BRACKET, area.h);
            let head = Rect::new(area.x, area.y, area.w, GROUP_HEAD - 4.0);
            out.groups.push(GroupBox { id: id.clone(), frame, head });
        }
    }
}
